"""What hosts say about themselves becomes the members."""

import io
from dataclasses import replace
from ipaddress import ip_address

import pytest

from etcd_cluster.advice.errors import InvalidInputError, RefusalError
from etcd_cluster.project.init import addresses, members
from etcd_cluster.project.init.members import SurveyedHost, SurveyedJump, parse_description
from etcd_cluster.ssh.openssh import Destination
from tests.cli.calls import options_of

TWO_NETWORKS = ("eth1 10.1.0.{}/24", "eth0 10.0.0.{}/24")


def host(number: int, *devices: str, name: str = "db", alias: str = "", machine: str = "x86_64") -> SurveyedHost:
    """SSH reaches it at 10.0.0.NUMBER."""
    login = f"10.0.0.{number}"
    alias = alias or login
    lines = [f"hostname {name}", f"architecture {machine}", *(f"address {line.format(number)}" for line in devices)]
    return SurveyedHost(
        destination=Destination(typed=alias, alias=alias, hostname=login, port=22, user="root", known_as=login),
        host_key="KEY",
        login_address=login,
        description=parse_description("\n".join(lines)),
    )


def chosen(hosts: list[SurveyedHost], *options: str) -> list[str]:
    return addresses.choose_addresses(hosts, options_of("init", "db", *options))


@pytest.mark.parametrize(
    ("hosts", "names"),
    [
        ([host(1, name="DB1.example.org"), host(2, name="db2", alias="DB2")], ["DB1.example.org", "db2"]),
        ([host(1, name="debian", alias="a"), host(2, name="Debian", alias="b")], ["a", "b"]),
        ([host(1, name="localhost.localdomain"), host(2, name="m1"), host(3, name="a_b")], ["m2", "m1", "m3"]),
        ([host(1, name=f"db1.{'x' * 60}")], ["db1"]),
    ],
)
def test_a_member_has_the_name_of_its_host_if_that_is_valid_and_its_own(hosts, names) -> None:
    assert members.member_names(hosts) == names


def test_an_added_member_does_not_take_the_name_of_another() -> None:
    assert members.member_names([host(1, name="m1")], taken=["M1", "m2"]) == ["m3"]


@pytest.mark.parametrize(("count", "advice"), [(2, "Name 1, or 3 hosts"), (4, "Name 3, or 5"), (9, "too many")])
def test_an_even_or_large_number_of_hosts_is_not_valid(count: int, advice: str) -> None:
    with pytest.raises(InvalidInputError, match=advice):
        members.require_usable_size(count)


def test_the_hosts_need_one_architecture() -> None:
    assert members.common_architecture([host(1, machine="aarch64")]) == "arm64"
    with pytest.raises(RefusalError, match=r"x86_64: 10.0.0.1, 10.0.0.3\n  aarch64: 10.0.0.2"):
        members.common_architecture([host(1), host(2, machine="aarch64"), host(3)])


def test_addresses_of_containers_and_of_the_other_family_are_no_choice(capsys) -> None:
    assert chosen([host(1, "docker0 172.17.0.1/16", "eth0 10.0.0.1/24", "eth0 2001:db8::1/64")]) == ["10.0.0.1"]
    assert capsys.readouterr().err == ""


def test_one_answer_chooses_the_network_of_all_hosts(monkeypatch: pytest.MonkeyPatch, capsys) -> None:
    monkeypatch.setattr(addresses, "is_terminal", lambda: True)
    monkeypatch.setattr("sys.stdin", io.StringIO("7\n2\n"))
    assert chosen([host(number, *TWO_NETWORKS) for number in (1, 2, 3)]) == ["10.1.0.1", "10.1.0.2", "10.1.0.3"]
    assert capsys.readouterr().err.count("has several addresses") == 1


def test_without_a_terminal_the_address_of_the_login_is_taken_and_named(capsys) -> None:
    assert chosen([host(1, *TWO_NETWORKS)]) == ["10.0.0.1"]
    assert "etcd uses 10.0.0.1, as SSH does. --network" in capsys.readouterr().err


def test_behind_nat_several_addresses_need_the_network() -> None:
    behind_nat = host(1, "eth0 10.1.0.1/24", "eth1 10.2.0.1/24")
    with pytest.raises(RefusalError, match=r"--network 10\.1\.0\.0/24"):
        chosen([behind_nat], "--yes")
    [address] = chosen([behind_nat], "--network", "10.2.0.9/24")
    keys = {"kind": "ssh", "address": "10.2.0.1", "ssh_address": "10.0.0.1", "host_key": "KEY"}
    assert members.member_keys(behind_nat, address) == keys
    with pytest.raises(InvalidInputError, match=r"no address in 10\.3\.0\.0/24"):
        chosen([behind_nat], "--network", "10.3.0.0/24")


def test_an_added_member_gets_its_address_in_the_network_of_the_others() -> None:
    others = [ip_address("10.1.0.1")]
    assert addresses.choose_addresses([host(4, *TWO_NETWORKS)], options_of("init", "db"), others) == ["10.1.0.4"]


def forwarded(number: int, *devices: str) -> SurveyedHost:
    """SSH reaches it at a port of this machine."""
    direct = host(number, *devices, alias=f"db{number}")
    destination = replace(direct.destination, hostname="127.0.0.1", port=2200 + number)
    return replace(direct, destination=destination, login_address="127.0.0.1")


def test_a_forwarded_port_is_only_the_login_of_a_member() -> None:
    container = forwarded(1, "eth0 10.1.0.1/24")
    keys = members.member_keys(container, *chosen([container]))
    assert keys == {"kind": "ssh", "address": "10.1.0.1", "ssh_address": "127.0.0.1", "port": 2201, "host_key": "KEY"}


def test_a_jump_host_can_be_at_a_forwarded_port() -> None:
    behind = replace(host(1), jumps=[SurveyedJump(forwarded(9).destination, "127.0.0.1", "JUMP")])
    assert members.member_keys(behind, "10.0.0.1")["jump"] == {"address": "127.0.0.1", "port": 2209, "host_key": "JUMP"}


def test_a_host_with_only_a_forwarded_port_is_refused() -> None:
    with pytest.raises(RefusalError, match=r"db1 at 127\.0\.0\.1, but .* no address that clients"):
        chosen([forwarded(1)])


def test_an_address_that_several_hosts_have_is_no_choice() -> None:
    of_vagrant = [forwarded(number, "eth0 10.0.2.15/24", "eth1 192.168.56.{}/24") for number in (2, 3, 4)]
    assert chosen(of_vagrant) == ["192.168.56.2", "192.168.56.3", "192.168.56.4"]
