"""Checks that firewalld and ufw allow connections from members and clients. Pure.

No client exists yet to try a connection, so the check reads the rules.
"""

import shlex
from collections.abc import Iterator

from etcd_cluster.advice.actions import SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.preflight.facts import GatheredFacts, Reach
from etcd_cluster.preflight.finding import ON_HOST, Finding, error, warning
from etcd_cluster.preflight.firewall_facts import HostFirewall
from etcd_cluster.state.desired import Desired

OPEN_FIREWALL = fix_option(
    SetKey(key=("open_firewall",), value="true"), note="Then 'pulumi up' keeps the rules for etcd."
)


def check_firewalls(host: str, desired: Desired, gathered: GatheredFacts) -> Iterator[Finding]:
    """Check that each firewall on the host allows members, clients and metrics scrapers."""
    facts = gathered.hosts[host]
    reaches = [reach for reach in gathered.reaches if reach.target == host]
    for firewall in facts.firewalls:
        blocked = [reach for reach in reaches if _is_blocked(reach, firewall, desired)]
        missing = list(_missing_rules(host, firewall, reaches, desired))
        if not missing:
            continue
        found = f"{firewall.program} has no rule that lets {', or '.join(missing)}"
        commands = opening_commands(firewall, desired)
        is_open = any(one.port == desired.client_port and not one.failure for one in reaches)
        serves_none = not is_open and not firewall.allowances_of(desired.client_port)
        if desired.open_firewall:
            # Without quorum, no plan updates the firewall, so the user may have to.
            if facts.marks and any(gathered.hosts[reach.source].marks for reach in blocked):
                yield warning("firewall", found, f"if the cluster has no quorum, {commands}")
        elif blocked:
            yield error("firewall", found, f"{OPEN_FIREWALL}\nOr, {commands}")
        else:
            skip = "If no other host needs these ports, add firewall to preflight.skip"
            level = error if serves_none and not facts.marks else warning
            yield level("firewall", found, f"{OPEN_FIREWALL}\nOr, {commands}{skip}")


def is_explained(reach: Reach, desired: Desired, gathered: GatheredFacts) -> bool:
    """Return whether a failed connection is due to a missing firewalld or ufw rule.

    Return False if the firewall check is skipped and `open_firewall` is not set.
    """
    if "firewall" in desired.preflight.skip and not desired.open_firewall:
        return False
    return any(_is_blocked(reach, one, desired) for one in gathered.hosts[reach.target].firewalls)


def opening_commands(firewall: HostFirewall, desired: Desired) -> str:
    """Return advice with the commands that open etcd's ports in this firewall.

    The rules have no source address, so they stay valid when members change. The nftables table
    `inet etcd` restricts the sources.
    """
    ports = [desired.client_port, desired.peer_port]
    if desired.metrics_networks:
        ports.append(desired.metrics_port)
    if firewall.program == "ufw":
        return with_commands(
            ON_HOST, shlex.join(["ufw", "allow", f"{','.join(map(str, ports))}/tcp"])
        )
    zone, *others = firewall.zones
    options = [f"--add-port={port}/tcp" for port in ports]
    # A reload would delete the rules that are not permanent.
    command = shlex.join(["firewall-cmd", f"--zone={zone}", *options])
    text = with_commands(ON_HOST, command, f"{command} --permanent")
    if others:
        text += f"Do the same for each zone that has members or clients: {', '.join(others)}.\n"
    return text


def _is_blocked(reach: Reach, firewall: HostFirewall, desired: Desired) -> bool:
    source = desired.target(reach.source).address
    return bool(reach.failure) and not firewall.allows(source, reach.port)


def _missing_rules(
    host: str, firewall: HostFirewall, reaches: list[Reach], desired: Desired
) -> Iterator[str]:
    connected = {(reach.source, reach.port) for reach in reaches if not reach.failure}
    members = {target.name: target.address for target in desired.members if target.name != host}

    def networks(port: int, wanted: tuple[str, ...]) -> list[str]:
        return [network for network in wanted if not firewall.allows(network, port)]

    def peers(port: int) -> list[str]:
        unproved = [name for name in members if (name, port) not in connected]
        return [name for name in unproved if not firewall.allows(members[name], port)]

    clients = networks(desired.client_port, desired.client_networks)
    if not desired.client_networks and not _has_rule_for_clients(firewall, desired):
        clients = ["clients"]
    left_out = {
        desired.client_port: [*clients, *peers(desired.client_port)],
        desired.peer_port: peers(desired.peer_port),
        desired.metrics_port: networks(desired.metrics_port, desired.metrics_networks),
    }
    return (f"{', '.join(who)} reach port {port}" for port, who in left_out.items() if who)


def _has_rule_for_clients(firewall: HostFirewall, desired: Desired) -> bool:
    """Return whether a rule allows any host other than a member to reach the client port."""
    addresses = [target.address for target in desired.members]
    members = {*addresses, *(f"{one}/{128 if ':' in one else 32}" for one in addresses)}
    return any(one.source not in members for one in firewall.allowances_of(desired.client_port))
