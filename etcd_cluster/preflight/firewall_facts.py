"""Parses what firewalld and ufw allow from the output of shell/host_firewall_facts.sh. Pure.

Only accept rules are read. If in doubt, a rule is assumed to allow etcd's traffic.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from ipaddress import ip_network
from typing import Literal

from etcd_cluster.common.config_model import Strict
from etcd_cluster.common.lines import values_by_word

ALL_PORTS = "1-65535"
ANYWHERE = "anywhere"
Lines = Mapping[str, list[str]]


class Allowance(Strict):
    """A firewall rule that allows one source to reach some TCP ports."""

    source: str  # an address or a network. Any other text, such as a set, can mean every address
    ports: str  # ports and ranges, with commas between

    def has_port(self, port: int) -> bool:
        """Return whether the rule covers this port."""
        ranges = re.findall(r"(\d+)(?:[-:](\d+))?", self.ports)
        return any(int(first) <= port <= int(last or first) for first, last in ranges)

    def has_source(self, network: str) -> bool:
        """Return whether the rule's source overlaps this network."""
        try:
            return ip_network(self.source, strict=False).overlaps(ip_network(network))
        except ValueError:
            return True


class HostFirewall(Strict):
    """An active firewall on a host."""

    program: Literal["firewalld", "ufw"]
    zones: tuple[str, ...] = ()  # the zone of the member's interface, then zones with sources
    allowances: tuple[Allowance, ...]

    def allowances_of(self, port: int) -> list[Allowance]:
        """Return the rules that cover this port."""
        return [one for one in self.allowances if one.has_port(port)]

    def allows(self, source: str, port: int) -> bool:
        """Return whether a rule lets this address, or part of this network, reach the port."""
        return any(one.has_source(source) for one in self.allowances_of(port))


def parse_firewalls(lines: Lines) -> tuple[HostFirewall, ...]:
    """Return the host's active firewalld and ufw rules, from the preflight script's output."""
    firewalls = []
    if zones := tuple(lines["firewalld_zone"]):
        allowances = tuple(_firewalld_allowances(zones, lines))
        firewalls.append(HostFirewall(program="firewalld", zones=zones, allowances=allowances))
    if lines["ufw"]:
        firewalls.append(HostFirewall(program="ufw", allowances=tuple(_ufw_allowances(lines))))
    return tuple(firewalls)


def _ufw_allowances(lines: Lines) -> Iterator[Allowance]:
    if lines["ufw"][0].startswith("allow"):
        yield Allowance(source=ANYWHERE, ports=ALL_PORTS)
    incoming = r"(?:allow|limit)\S* (?:tcp|any) (\S+) \S+ any (\S+) (?:\S+ \S+ )?in(?!_lo\b)"
    for rule in lines["ufw_rule"]:
        if found := re.match(incoming, rule):
            yield Allowance(source=found[2], ports=found[1].replace("any", ALL_PORTS))


def _firewalld_allowances(zones: Sequence[str], lines: Lines) -> Iterator[Allowance]:
    services = _service_ports(lines["firewalld_service"])
    for text in re.split("(?m)^zone: ", "\n".join(lines["firewalld"]))[1:]:
        name = text.split()[0]
        if name not in zones:
            continue
        zone = values_by_word(text)
        sources = [ANYWHERE] if name == zones[0] else _words(zone["sources:"])
        ports = [port for port in _words(zone["ports:"]) if port.endswith("/tcp")]
        ports += [services[service] for service in _words(zone["services:"])]
        if zone["target:"] == ["ACCEPT"] or "tcp" in _words(zone["protocols:"]):
            ports = [ALL_PORTS]
        yield from (Allowance(source=source, ports=",".join(ports)) for source in sources)
        for rule in zone["rule"]:
            if "accept" in rule.split():
                for source in re.findall('source address="(.*?)"', rule) or sources:
                    yield Allowance(source=source, ports=_rich_rule_ports(rule, services))


def _rich_rule_ports(rule: str, services: Mapping[str, str]) -> str:
    if service := re.search('service name="(.*?)"', rule):
        return services[service[1]]
    if re.search('protocol(?: value)?="(?!tcp")|icmp-type|source-port', rule):
        return ""
    port = re.search('port port="(.*?)"', rule)
    return port[1] if port else ALL_PORTS


def _service_ports(elements: Sequence[str]) -> Mapping[str, str]:
    """Return the TCP ports of each firewalld service, including those of included services."""
    ports: defaultdict[str, set[str]] = defaultdict(set)
    includes = []
    for line in elements:
        service, _, element = line.replace("'", '"').partition(".xml:")
        if 'protocol="tcp"' in element:
            ports[service].update(re.findall('port="(.*?)"', element))
        includes += [(service, other) for other in re.findall('service="(.*?)"', element)]
    for _ in includes:  # enough passes for the longest chain of includes
        for service, other in includes:
            ports[service] |= ports[other]
    return defaultdict(str, {service: ",".join(sorted(ports[service])) for service in ports})


def _words(values: Sequence[str]) -> list[str]:
    return " ".join(values).split()
