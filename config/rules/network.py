"""Validation rules for hypervisors and the addresses of their VMs."""

import difflib
from collections.abc import Iterator
from ipaddress import ip_network
from statistics import mode

from etcd_cluster.config.errors import Violation, format_value
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.partial import Draft, has_valid, valid_entries

# For addresses that are not known yet. No host has one (RFC 6666).
PLACEHOLDERS = ip_network("100::/64")


def check_declared_hypervisors(draft: Draft) -> Iterator[Violation]:
    """Check that every VM refers to a declared hypervisor."""
    for name, member in valid_entries(draft.vm_members, "hypervisor").items():
        if member.hypervisor in draft.hypervisor_names:
            continue
        declared = ", ".join(draft.hypervisor_names) or "none"
        similar = difflib.get_close_matches(member.hypervisor, draft.hypervisor_names, n=1)
        fix = "declare this hypervisor, or write the name of a declared one"
        if similar:
            fix = f"did you mean {similar[0]}?"
        yield Violation(
            key=key_path(("members", name, "hypervisor")),
            value=format_value(member.hypervisor),
            problem=f"is not declared in hypervisors (declared: {declared})",
            fix=fix,
        )


def check_network_or_bridge(draft: Draft) -> Iterator[Violation]:
    """Check that each hypervisor sets exactly one of `network` and `bridge`."""
    for name, hypervisor in valid_entries(draft.hypervisors, "network", "bridge").items():
        network, bridge = hypervisor.network, hypervisor.bridge
        if network is None and bridge is None:
            value = None
            problem = "has neither a network nor a bridge for its VMs"
        elif network is not None and bridge is not None:
            value = f"{format_value(network)}, {format_value(bridge)}"
            problem = "has both a network and a bridge for its VMs"
        else:
            continue
        fix = "set either network (a libvirt network) or bridge (a bridge of the host)"
        yield Violation(key=f"hypervisors.{name}", value=value, problem=problem, fix=fix)


def check_gateway_in_subnet(draft: Draft) -> Iterator[Violation]:
    """Check that each hypervisor's gateway is in the subnet of its VMs."""
    for name, hypervisor in valid_entries(draft.hypervisors, "gateway", "subnet").items():
        if hypervisor.gateway is not None and hypervisor.gateway not in hypervisor.subnet:
            yield Violation(
                key=f"hypervisors.{name}.gateway",
                value=format_value(str(hypervisor.gateway)),
                problem=f"is not in the subnet {hypervisor.subnet}",
                fix="write the address of the gateway in this subnet, or correct the subnet",
            )


def check_usable_addresses(draft: Draft) -> Iterator[Violation]:
    """Check that each VM has a host address in its hypervisor's subnet, other than the gateway."""
    for name, member in valid_entries(draft.vm_members, "hypervisor", "address").items():
        hypervisor = draft.hypervisors.get(member.hypervisor)
        if not has_valid(hypervisor, "subnet"):
            continue
        subnet = hypervisor.subnet
        if member.address not in subnet:
            problem = f"is not in {subnet}, the subnet of hypervisor {member.hypervisor}"
        elif member.address == subnet.network_address:
            problem = f"is the address of the subnet {subnet} itself"
        elif member.address == subnet.broadcast_address:
            problem = f"is the broadcast address of the subnet {subnet}"
        elif has_valid(hypervisor, "gateway") and member.address == hypervisor.gateway:
            problem = f"is the gateway of hypervisor {member.hypervisor}"
        else:
            continue
        yield Violation(
            key=key_path(("members", name, "address")),
            value=format_value(str(member.address)),
            problem=problem,
            fix=f"write another address in {subnet}",
        )


def check_one_ip_version(draft: Draft) -> Iterator[Violation]:
    """Check that all members have one IP version. Each accepts only the others' `address`."""
    known = {name: one.address for name, one in valid_entries(draft.members, "address").items()}
    versions = {name: one.version for name, one in known.items() if one not in PLACEHOLDERS}
    usual = mode(versions.values()) if versions else 0
    for name in (name for name in versions if versions[name] != usual):
        yield Violation(
            key=key_path(("members", name, "address")),
            value=format_value(str(known[name])),
            problem=f"is an IPv{versions[name]} address, but other members have IPv{usual}",
            fix=f"write an IPv{usual} address of that host",
        )


RULES = (
    check_one_ip_version,
    check_declared_hypervisors,
    check_network_or_bridge,
    check_gateway_in_subnet,
    check_usable_addresses,
)
