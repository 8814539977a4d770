import subprocess
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd import paths
from etcd_cluster.preflight.evaluate import all_findings
from etcd_cluster.preflight.facts import Reach, UnreachableHost
from etcd_cluster.preflight.finding import findings_table
from etcd_cluster.state.desired import DesiredLimits
from etcd_cluster.state.packets import PacketLoss
from tests.helpers.host_facts import GIB, bad, look, wanted

GOLDEN = Path(__file__).parent / "findings.txt"


def test_a_good_host_has_only_its_measured_value() -> None:
    found = all_findings(wanted(), look())
    assert {(one.host, one.check, one.level) for one in found} == {(f"m{n}", "fdatasync", "ok") for n in (1, 2, 3)}
    assert "p99 of 2 synchronous writes on /: 1.00 ms" in found[0].found


URL = "https://example.org/etcd.tar.gz"

CASES: dict[str, tuple[dict[str, Any], str, str, str]] = {
    "systemd": ({"systemd": 238}, "system", "error", "systemd 238"),
    "CentOS 8": (
        {"os": "CentOS Linux 8", "systemd": 239},
        "system",
        "warning",
        "CentOS Linux 8 with systemd 239: this",
    ),
    "tcsh": ({"shell": "/usr/bin/tcsh"}, "system", "error", "is /usr/bin/tcsh"),
    "openssl": ({"lacks": ("openssl",)}, "programs", "warning", "openssl is not installed"),
    "nft": ({"lacks": ("nft",)}, "programs", "error", "nft is not installed"),
    "no privileges": ({"no_firewall": "Operation not permitted"}, "programs", "error", "nft cannot read the firewall"),
    "iproute2": ({"lacks": ("ip",), "addresses": ()}, "programs", "error", "ip is not installed"),
    "unsynchronised": ({"unsynchronised": True}, "clock", "warning", "its clock is not synchronised"),
    "architecture": ({"architecture": "riscv64"}, "architecture", "error", "riscv64"),
    "name": ({"hostname": "db7.example.org"}, "name", "warning", "db7"),
    "address": (
        {"addresses": ("192.0.2.77",)},
        "address",
        "error",
        "192.0.2.1 is not an address of this host (192.0.2.77)",
    ),
    "disk": ({"free": GIB}, "disk", "error", "1024 MiB free"),
    "read-only": ({"read_only": ("/opt/etcd",)}, "disk", "error", "root cannot write to /opt/etcd"),
    "memory": ({"memory": GIB}, "memory", "warning", "1024 MiB"),
    "data": ({"data": "member"}, "data", "error", "has files that no member of this cluster created: member"),
    "memory disk": ({"filesystem": "tmpfs"}, "data", "error", "a tmpfs file system"),
    "remote disk": ({"filesystem": "nfs4"}, "data", "error", "a nfs4 file system"),
    "slow disk": ({"writes": (0.001,) * 98 + (0.02, 0.03)}, "fdatasync", "warning", "20.00 ms"),
    "foreign etcd": ({"foreign": ("7 /usr/bin/etcd",)}, "leftovers", "error", "process 7 /usr/bin/etcd"),
    "masked": ({"masked": True}, "leftovers", "error", "etcd.service is masked"),
    "foreign unit": ({"unit": "/etc/systemd/system/etcd.service"}, "leftovers", "error", "unit of another etcd"),
    "timer": ({"timers": ("etcd-snapshot.timer",)}, "leftovers", "warning", "etcd-snapshot.timer"),
    "read-only /usr": ({"can_link_etcdctl": False}, "system", "warning", "no link to etcdctl"),
    "destroyed": ({"archives": ("/opt/etcd/data/left-1Z",)}, "data", "warning", "is in /opt/etcd/data/left-1Z"),
    "package": ({"leftovers": ("the package etcd-server",)}, "leftovers", "warning", "package etcd-server"),
}


@pytest.mark.parametrize("case", CASES)
def test_each_problem_of_a_host_is_found_and_has_a_fix(case: str) -> None:
    changed, check, level, message = CASES[case]
    found = [one for one in bad(look(**changed)) if one.host == "m1"]
    assert [(one.check, one.level) for one in found] == [(check, level)]
    assert message in found[0].found
    assert found[0].fix


def test_lost_large_packets_are_an_error_that_names_the_mtu() -> None:
    reach = Reach(source="m1", target="m2", port=2380, failure="", loss=PacketLoss(source="m1", target="m2", mtu=1500))
    [found] = bad(copy_with(look(), reaches=(reach,)))
    assert (found.host, found.check, found.level) == ("m2", "reach", "error")
    assert "large ones are lost from m1 to m2: the network does not carry the MTU of 1500 bytes" in found.found
    assert found.fix.startswith("set the MTU of the network interface on m1, m2 ")


def test_a_hostname_may_have_a_domain_and_capital_letters() -> None:
    assert not bad(look(hostname="M1.example.org"))


def test_the_hostname_does_not_matter_on_a_host_that_already_has_the_member() -> None:
    assert not bad(look("ours 42", "member m1", hostname="node1"))
    assert [one.check for one in bad(look("ours 42", "member m9", hostname="node1"))] == ["name"]
    former = look("foreign 7 /usr/bin/etcd", 'holder 2380 *:2380 users:(("etcd",pid=7,fd=3))', hostname="node1")
    assert {one.level for one in all_findings(copy_with(wanted(), adopt="a1"), former)} == {"ok"}


@pytest.mark.parametrize("case", [name for name, one in CASES.items() if one[2] == "error"])
def test_errors_are_warnings_where_the_member_runs(case: str) -> None:
    found = bad(look("ours 42", **CASES[case][0]))
    assert "error" not in {one.level for one in found if one.host == "m1"}


@pytest.mark.parametrize("case", CASES)
def test_a_skipped_check_has_no_findings(case: str) -> None:
    found = bad(look(**CASES[case][0]), skip=(CASES[case][1],))
    assert not [one for one in found if one.host == "m1"]


def test_a_port_must_be_free_or_used_by_the_member() -> None:
    line = 'holder 2380 0.0.0.0:2380 users:(("python3",pid=9,fd=3))'
    [found] = bad(look(line))
    assert (found.check, found.level) == ("ports", "error")
    assert "the peer port 2380 is used by python3 (9)" in found.found
    assert not bad(look(line.replace("python3", "etcd"), "ours 9"))


def test_a_release_needs_free_space() -> None:
    found = bad(look("room upload /root 1048576 /", "room release /opt/etcd/releases 2097152 /opt"))
    assert [(one.host, one.check, one.level) for one in found] == [("m1", "disk", "error")] * 2
    assert [one.found for one in found] == ["1 MiB free for /root, on /", "2 MiB free for /opt/etcd/releases, on /opt"]
    assert found[0].fix == "free up space: 64 MiB are needed, because the release is uploaded to this directory"


def test_a_host_that_downloads_the_release_needs_curl_but_no_space_for_an_upload() -> None:
    seen = look("room upload /root 1048576 /", lacks=("curl",))
    assert [one.found for one in bad(seen)] == ["1 MiB free for /root, on /"]
    asked = wanted()
    asked = copy_with(asked, preflight=copy_with(asked.preflight, url=URL))
    assert [one.found for one in all_findings(asked, seen) if one.level != "ok"] == ["curl is not installed"]


def test_a_failed_download_is_an_error() -> None:
    asked = wanted()
    asked = copy_with(asked, preflight=copy_with(asked.preflight, url=URL))
    seen = copy_with(look(), failed_downloads={"m1": "(6) Could not resolve host: example.org"})
    [found] = [one for one in all_findings(asked, seen) if one.level != "ok"]
    assert (found.host, found.check, found.level) == ("m1", "release", "error")
    assert found.found == f"{URL} cannot be downloaded: (6) Could not resolve host: example.org"
    assert "pulumi config set --path etcd-cluster:release.delivery push" in found.fix


def test_a_login_that_breaks_uploads_is_an_error_with_its_output() -> None:
    seen = copy_with(look(), failed_uploads={"m1": "Welcome to prod", "m2": ""})
    noisy, without = bad(seen)
    assert [(one.host, one.check, one.level) for one in (noisy, without)] == [
        (m, "release", "error") for m in ("m1", "m2")
    ]
    assert "the login shell prints 'Welcome to prod' before SFTP starts" in noisy.found
    assert "offers no SFTP" in without.found


def test_an_unsynchronised_clock_is_no_finding_on_a_new_machine_or_if_time_servers_are_configured() -> None:
    seen = look("synchronised no")
    assert [one.check for one in bad(seen)] == ["clock"]
    assert not bad(seen, existing=("m2", "m3"))
    asked = wanted()
    asked = copy_with(asked, preflight=copy_with(asked.preflight, timed=True))
    assert not [one for one in all_findings(asked, seen) if one.level != "ok"]


def test_archived_data_and_other_timers_are_no_findings_in_a_cluster_that_exists() -> None:
    assert not bad(look("archive /opt/etcd/data/left-1Z", "timer etcd-snapshot.timer", "mark identity.json"))


def test_data_of_a_member_are_no_finding() -> None:
    assert not bad(look("data member", "mark identity.json"))


def test_the_free_space_below_an_unmounted_data_volume_does_not_matter() -> None:
    target = wanted()
    first = copy_with(target.members[0], data_volume=True)
    target = copy_with(target, members=(first, *target.members[1:]))
    assert not [one for one in all_findings(target, look(free=1)) if one.level != "ok"]
    assert [one.check for one in all_findings(target, look("mounted yes", free=1)) if one.level != "ok"] == ["disk"]


def test_a_stopped_member_needs_free_space_for_a_new_database_only_if_its_data_is_gone() -> None:
    assert not bad(look("mark identity.json", "data member", free=GIB))
    assert [one.check for one in bad(look("mark identity.json", free=GIB))] == ["disk"]


def test_a_failed_connection_is_a_finding_of_its_target() -> None:
    tried = Reach(source="m2", target="m1", port=2380, failure="no answer within 10 s")
    [found] = bad(look(reaches=(tried, copy_with(tried, port=2379, failure=""))))
    assert (found.host, found.check) == ("m1", "reach")
    assert "m2 cannot connect to port 2380: no answer within 10 s" in found.found


def test_packets_that_leave_from_another_address_are_an_error() -> None:
    tried = Reach(source="m1", target="m2", port=2380, failure="", leaves_from="198.51.100.7")
    [found] = bad(look(reaches=(tried, copy_with(tried, target="m3"))))
    assert (found.host, found.check, found.level) == ("m1", "reach", "error")
    assert found.found == "its packets to the other members leave from 198.51.100.7, not from 192.0.2.1"
    assert not bad(look(reaches=(copy_with(tried, leaves_from="192.0.2.1"),)))
    assert [one.check for one in bad(look(reaches=(tried,), addresses=("192.0.2.77",)))] == ["address"]


def test_slow_answers_do_not_cause_a_clock_finding() -> None:
    assert not bad(look(clocks={"m1": (-3.0, 3.0), "m2": (0.0, 0.1)}))
    found = bad(look(clocks={"m1": (1.5, 1.6), "m2": (-0.1, 0.1)}))
    assert [(one.host, one.check, one.level) for one in found] == [("m1", "clock", "error"), ("m2", "clock", "error")]
    assert "1.4 s or more ahead of the clock of m2" in found[0].found
    assert "behind the clock of m1" in found[1].found


def test_the_list_has_each_finding_once_and_the_errors_first() -> None:
    seen = look("foreign 7 /usr/bin/etcd", free=GIB, lacks=("nft",))
    assert findings_table(all_findings(wanted(), seen)) + "\n" == GOLDEN.read_text()


def test_a_missing_program_of_a_vm_belongs_into_its_image() -> None:
    asked, seen = wanted(), look(lacks=("ss",))
    virtual = copy_with(asked.members[0], data_volume=True)
    for first in (asked.members[0], virtual):
        told = all_findings(copy_with(asked, members=(first, *asked.members[1:])), seen)
        assert ["use an image with" in one.fix for one in told if one.check == "programs"] == [first is virtual]


@pytest.mark.parametrize(
    "command", ["apt install diffutils iproute2 openssl passwd", "dnf install diffutils iproute openssl shadow-utils"]
)
def test_one_command_installs_all_missing_programs(command: str) -> None:
    lacks = ("ip", "ss", "cmp", "useradd", "openssl", "mkfs.ext4", "ssh", "bzip2", "dpkg-deb")
    [found] = bad(look(f"package_manager {command[:3]}", lacks=lacks))
    assert (found.level, found.found) == ("error", "cmp, ip, openssl, ss, useradd are not installed")
    assert found.fix == f"on the host, run as root:\n  {command}\n"


def test_downloads_and_backups_need_further_programs() -> None:
    needs = copy_with(wanted().preflight, url="https://example.org/etcd.deb?a=b", programs=("ssh",))
    told = all_findings(copy_with(wanted(), preflight=needs), look(lacks=("ssh", "bzip2", "dpkg-deb")))
    [found] = [one for one in told if one.check == "programs"]
    assert found.found == "dpkg-deb, ssh are not installed"
    assert found.fix.endswith("With `delivery: push` in `release` and `backup.restic`, hosts need no dpkg-deb.")


@pytest.mark.parametrize(("marks", "level"), [((), "ok"), (("identity.json",), "error")])
def test_a_vm_may_lack_nftables_until_it_has_a_member(marks: tuple[str, ...], level: str) -> None:
    asked = wanted()
    virtual = copy_with(asked.members[0], data_volume=True)
    on_a_vm = copy_with(asked, members=(virtual, *asked.members[1:]))
    findings = all_findings(on_a_vm, look(lacks=("nft",), marks=marks))
    assert [one.level for one in findings if one.check == "programs"] == [level]


def test_a_host_without_a_route_gets_advice_about_its_address_and_not_about_the_login() -> None:
    why = "the host is unreachable: Network is unreachable"
    no_route = UnreachableHost(why=why, refuses=False)
    [found, *_] = all_findings(wanted(), copy_with(look(), hosts={}, unreachable={"m1": no_route}))
    assert "`ssh_address`" in found.fix
    assert "log in" not in found.fix


@pytest.mark.parametrize(
    ("ahead", "level", "found"),
    [
        (-5 * 3600, "error", "its clock is 5 h behind the clock of this machine, so new certificates are not yet"),
        (-90, "warning", "its clock is 1 min behind the clock of this machine"),
        (5 * 3600, "warning", "its clock is 5 h ahead of the clock of this machine"),
    ],
)
def test_the_clocks_of_hosts_are_compared_with_this_machine(ahead: int, level: str, found: str) -> None:
    clocks = dict.fromkeys(("m1", "m2", "m3"), (ahead, ahead))
    desired = copy_with(wanted(), limits=DesiredLimits())
    findings = [one for one in all_findings(desired, look(clocks=clocks)) if one.check == "clock"]
    assert [(one.level, one.found[: len(found)]) for one in findings] == [(level, found)] * 3
    assert not bad(look(clocks=dict.fromkeys(clocks, (-59, -58))))


def test_another_hostname_never_gets_the_advice_to_rename_the_host() -> None:
    """The host may be a Kubernetes node, whose name is its hostname."""
    [finding] = bad(look(hostname="node1"))
    assert "keep the hostname" in finding.fix


def test_the_printed_commands_move_the_files_of_a_cloned_member_aside(tmp_path: Path) -> None:
    [found] = bad(look("member m2", "mark identity.json", "mark initial.yml", "data member"))
    (tmp_path / "data/member").mkdir(parents=True)
    for name in ("identity.json", "initial.yml"):
        (tmp_path / name).touch()
    commands = found.fix.partition("as root:\n")[2].replace(str(paths.ROOT), str(tmp_path))
    subprocess.run(["bash", "-c", f"systemctl() {{ :; }}\n{commands}"], cwd=tmp_path, check=True)
    assert sorted(path.name for path in tmp_path.glob("cloned.*/*")) == ["identity.json", "initial.yml", "member"]
