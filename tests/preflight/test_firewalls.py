"""m1 has firewalld or ufw."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.preflight.evaluate import all_findings
from etcd_cluster.preflight.facts import GatheredFacts, Reach
from etcd_cluster.preflight.finding import Finding
from tests.helpers.host_facts import bad, facts, look, wanted

SERVICES = (
    'firewalld_service all.xml:<include service="control"/',
    'firewalld_service control.xml:<include service="etcd-client"/',
    'firewalld_service etcd-client.xml:<port port="2379" protocol="tcp"/',
    'firewalld_service ssh.xml:<port protocol="tcp" port="22"/',
)
BLOCKED = (Reach(source="m2", target="m1", port=2380, failure="No route to host"),)
ALONE = {"members": wanted().members[:1]}


def firewalld(*lines: str) -> tuple[str, ...]:
    listed = ("zone: trusted", "target: ACCEPT", "zone: public (default, active)", *lines)
    return ("firewalld_zone public", *SERVICES, *(f"firewalld {line}" for line in listed))


def ufw(*rules: str) -> tuple[str, ...]:
    return ("ufw deny (incoming), allow (outgoing)", *(f"ufw_rule {rule}" for rule in rules))


def found(gathered: GatheredFacts, **keys: object) -> list[Finding]:
    return [one for one in all_findings(copy_with(wanted(), **keys), gathered) if one.level != "ok"]


@pytest.mark.parametrize(
    "lines",
    [
        firewalld("services: ssh", "ports: 2379/udp 23790/tcp"),
        firewalld('rule port port="2379" protocol="tcp" reject', 'rule protocol value="vrrp" accept'),
        ufw("allow tcp 22 0.0.0.0/0 any 0.0.0.0/0 OpenSSH - in", "deny tcp 2379 0.0.0.0/0 any 0.0.0.0/0 in"),
        ufw("allow any any 0.0.0.0/0 any 0.0.0.0/0 in_lo", "allow tcp 2379 0.0.0.0/0 any 0.0.0.0/0 out"),
    ],
)
def test_one_member_that_no_client_can_reach_is_an_error_with_the_command(lines: tuple[str, ...]) -> None:
    [finding] = found(look(*lines), **ALONE)
    program, _, rest = finding.found.partition(" ")
    commands = {
        "ufw": "\n  ufw allow 2379,2380/tcp\n",
        "firewalld": "--zone=public --add-port=2379/tcp --add-port=2380/",
    }
    assert (finding.level, rest) == ("error", "has no rule that lets clients reach port 2379")
    assert commands[program] in finding.fix
    assert not found(look(*lines), **ALONE, open_firewall=True)
    assert [one.level for one in found(look(*lines, "mark identity.json"), **ALONE)] == ["warning"]


@pytest.mark.parametrize(
    "lines",
    [
        firewalld("ports: 80/tcp 2000-3000/tcp"),
        firewalld("services: ssh all"),
        firewalld("target: ACCEPT"),
        firewalld('rule family="ipv4" source address="10.0.0.0/8" service name="etcd-client" accept'),
        firewalld('rule source ipset="nodes" accept'),
        (*firewalld("zone: nodes", "sources: 10.0.0.0/8", "ports: 2379/tcp"), "firewalld_zone nodes"),
        ufw("allow tcp 80,2379:2380 0.0.0.0/0 any 0.0.0.0/0 in comment=6d"),
        ufw("allow_log any any 0.0.0.0/0 any 10.0.0.0/8 in_eth0"),
        ufw("allow tcp 2379 0.0.0.0/0 any 0.0.0.0/0 etcd - in"),
        ("ufw allow (incoming), allow (outgoing)",),
    ],
)
def test_each_usual_way_to_open_the_port_is_enough(lines: tuple[str, ...]) -> None:
    assert not found(look(*lines), **ALONE)


def test_rules_only_for_members_leave_out_clients_and_metrics() -> None:
    gathered = look(*ufw(*(f"allow tcp 2379,2380 0.0.0.0/0 any 192.0.2.{number} in" for number in (2, 3))))
    [finding] = found(gathered)
    assert (finding.level, finding.found) == ("warning", "ufw has no rule that lets clients reach port 2379")
    [finding] = found(gathered, client_networks=("10.1.0.0/16",), metrics_networks=("10.2.0.0/16",))
    assert finding.found.endswith("10.1.0.0/16 reach port 2379, or 10.2.0.0/16 reach port 2381")
    assert "2379,2380,2381/tcp" in finding.fix


def test_a_connection_that_lacks_a_rule_is_reported_once_unless_the_run_adds_the_rule() -> None:
    gathered = look(*firewalld("ports: 2379/tcp"), reaches=BLOCKED)
    [finding] = found(gathered)
    assert (finding.level, finding.found) == ("error", "firewalld has no rule that lets m2, m3 reach port 2380")
    assert [one.check for one in bad(gathered, skip=("firewall",))] == ["reach"]
    assert not found(gathered, open_firewall=True)


def test_a_connection_that_fails_despite_a_rule_names_the_firewall() -> None:
    [finding] = found(look(*firewalld("ports: 2379-2380/tcp"), reaches=BLOCKED), open_firewall=True)
    assert "in the firewalls on m1 (firewalld), on m2, and" in finding.fix


def test_members_that_are_cut_off_get_the_command_also_with_the_key() -> None:
    gathered = look(*ufw(), "mark identity.json", reaches=BLOCKED)
    gathered.hosts["m2"] = facts("m2", "mark identity.json")
    [finding] = found(gathered, open_firewall=True)
    assert finding.fix.startswith("if the cluster has no quorum, on the host, run as root:\n  ufw allow")
