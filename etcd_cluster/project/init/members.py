"""Derives the name, address and configuration of the member on each host. Pure."""

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Interface, IPv6Interface, ip_address, ip_interface
from typing import Any, NamedTuple

from etcd_cluster.advice.errors import InvalidInputError, RefusalError
from etcd_cluster.common.lines import values_by_word
from etcd_cluster.config.addresses import Subnet
from etcd_cluster.config.rules.names import is_member_name
from etcd_cluster.etcd.members import MOST_MEMBERS
from etcd_cluster.ssh.openssh import Destination, with_tokens
from etcd_cluster.state.desired import SSH_PORT

RELEASE_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}  # as in release file names
# Interfaces of containers, VMs and Kubernetes. Other hosts cannot reach their addresses.
INNER_DEVICE = re.compile(
    r"docker|podman|br-[0-9a-f]{12}|virbr|lx[cd]br|veth|cni|flannel|cali|cilium|weave|tunl"
    r"|vxlan\.calico|kube-|nodelocaldns"
)
Interface = IPv4Interface | IPv6Interface
Keys = dict[str, Any]  # a part of the configuration


@dataclass(frozen=True, kw_only=True)
class HostDescription:
    """The name, addresses and other facts that `init` reads from a host."""

    hostname: str
    architecture: str
    devices: Mapping[Interface, str]  # the device of each address
    has_etcd: bool = False  # a listening etcd was found


class SurveyedJump(NamedTuple):
    """A jump host that `init` has logged in to."""

    destination: Destination
    address: str  # or its name
    host_key: str


@dataclass(frozen=True, kw_only=True)
class SurveyedHost:
    """A host that `init` has logged in to."""

    destination: Destination
    host_key: str
    login_address: str
    description: HostDescription
    jumps: Sequence[SurveyedJump] = ()  # in the order of the connections


def parse_description(printed: str) -> HostDescription:
    """Parse the output of describe_host.sh."""
    values = values_by_word(printed)
    addresses = [text.split() for text in values["address"]]
    return HostDescription(
        hostname="".join(values["hostname"]),
        architecture="".join(values["architecture"]),
        devices={ip_interface(address): device for device, address in addresses},
        has_etcd=bool(values["etcd"]),
    )


def require_usable_size(count: int) -> None:
    """Raise InvalidInputError if the member count of a new cluster is even or too large."""
    if count > MOST_MEMBERS:
        raise InvalidInputError(
            f"{count} hosts are too many, because every write waits for most members.\n"
            "Name three hosts, or five."
        )
    if count % 2 == 0:
        larger = f", or {count + 1}" if count < MOST_MEMBERS else ""
        raise InvalidInputError(
            f"{count} hosts are an even number.\n"
            f"A cluster needs more than half of its members, so {count} members survive no more "
            f"failures than {count - 1}. Name {count - 1}{larger} hosts."
        )


def common_architecture(hosts: Sequence[SurveyedHost]) -> str:
    """Return the hosts' architecture, "amd64" or "arm64". Raise RefusalError if mixed or other."""
    names = defaultdict(list)
    for host in hosts:
        names[host.description.architecture].append(host.destination.typed)
    listing = "\n".join(f"  {kind}: {', '.join(typed)}" for kind, typed in names.items())
    if len(names) > 1:
        raise RefusalError(
            f"the hosts have different architectures:\n{listing}\n"
            "All members get the same release of etcd. Name hosts of one architecture."
        )
    [architecture] = names
    if architecture not in RELEASE_ARCHITECTURES:
        raise RefusalError(
            f"this program does not support the architecture of the hosts:\n{listing}\n"
            f"Name hosts with {' or '.join(RELEASE_ARCHITECTURES)}."
        )
    return RELEASE_ARCHITECTURES[architecture]


def possible_addresses(host: SurveyedHost, network: Subnet | None) -> list[Interface]:
    """Return the host's usable addresses for etcd, SSH address first. Raise an error if none."""
    devices = host.description.devices
    login = ip_address(host.login_address)
    if network is not None:
        addresses = [address for address in devices if address.ip in network]
        if not addresses:
            own = ", ".join(map(str, devices)) or "none"
            raise InvalidInputError(
                f"{host.destination.typed} has no address in {network}.\n"
                f"Its addresses are: {own}. Correct --network."
            )
    else:
        outer = [one for one in devices if one.ip == login or not INNER_DEVICE.match(devices[one])]
        version = 4 if login.is_loopback else login.version  # a proxy command can end at ::1
        addresses = [address for address in outer if address.version == version] or outer
    if login.is_loopback and not addresses:
        raise RefusalError(
            f"ssh reaches {host.destination.typed} at {login}, but 'ip address' on this host shows "
            "no address that clients and other members can reach.\n"
            "Connect the host to a network, or install the ip command if it is missing. "
            "Then run the command again."
        )
    return sorted(addresses, key=lambda address: address.ip != login) or [ip_interface(login)]


def member_names(hosts: Sequence[SurveyedHost], taken: Collection[str] = ()) -> list[str]:
    """Return a member name per host: its host name or SSH alias if usable, else m1, m2, ..."""
    choices = [_possible_names(host) for host in hosts]
    uses = Counter(name.lower() for names in choices for name in names)
    uses.update(name.lower() for name in taken)
    numbered = (f"m{number}" for number in range(1, len(uses) + len(hosts) + 1))
    free = (name for name in numbered if name not in uses)
    unique = [[name for name in names if uses[name.lower()] == 1] for names in choices]
    return [names[0] if names else next(free) for names in unique]


def _possible_names(host: SurveyedHost) -> list[str]:
    hostname = host.description.hostname
    names = [hostname, hostname.partition(".")[0], host.destination.alias]
    valid = [name for name in names if is_member_name(name)]
    by_lower_case = {name.lower(): name for name in reversed(valid)}
    return [by_lower_case[name] for name in dict.fromkeys(map(str.lower, valid))]


def member_keys(
    host: SurveyedHost, address: str, choices: Mapping[Destination, Keys] | None = None
) -> Keys:
    """Return the configuration of the member on this host, omitting default values.

    `choices` contains `key` and `identity_file` for the hosts and jump hosts that need them.
    """
    choices = choices or {}
    keys: Keys = {"kind": "ssh", "address": address}
    if ip_address(host.login_address) != ip_address(address) and not host.destination.proxy_command:
        keys["ssh_address"] = _login_address(host.destination, host.login_address)
    keys |= _hop_keys(host.destination, address, host.host_key, choices)
    if host.jumps:
        keys["jump"] = jump_keys(host.jumps, choices)
    return keys


def jump_keys(jumps: Sequence[SurveyedJump], choices: Mapping[Destination, Keys]) -> Keys:
    """Return the `jump` configuration for a host behind these jump hosts."""
    *via, last = (
        {"address": _login_address(jump.destination, jump.address), **_hop_keys(*jump, choices)}
        for jump in jumps
    )
    return last | {"via": via} if via else last


def _hop_keys(
    hop: Destination, address: str, host_key: str, choices: Mapping[Destination, Keys]
) -> Keys:
    return _login_keys(hop, host_key) | choices.get(hop, {}) | _proxy_keys(hop, address)


def _proxy_keys(host: Destination, address: str) -> Keys:
    """Return the `proxy_command` setting, with %h expanded if ssh uses a host name.

    In a stack, %h expands to the address, but the command may need the name.
    """
    if not host.proxy_command:
        return {}
    tokens = {} if host.hostname == address else {"h": host.hostname}
    return {"proxy_command": with_tokens(host.proxy_command, tokens)}


def _login_address(host: Destination, address: str) -> str:
    try:
        parsed = ip_address(address)
    except ValueError:
        return address
    if parsed.is_link_local:
        raise RefusalError(
            f"ssh reaches {host.typed} at {address}, but a stack needs an address of a network.\n"
            "Name the host by its address in the network."
        )
    return address


def _login_keys(host: Destination, host_key: str) -> Keys:
    keys: Keys = {}
    if host.port != SSH_PORT:
        keys["port"] = host.port
    if host.user != "root":
        keys["user"] = host.user
    return keys | {"host_key": host_key}


def without_common(members: Mapping[str, Keys], ssh: Keys) -> dict[str, Keys]:
    """Return the members' configuration without the values that `ssh` sets for all hosts."""
    return {
        name: {key: value for key, value in keys.items() if ssh.get(key) != value}
        for name, keys in members.items()
    }


def common_keys(members: Mapping[str, Keys]) -> Keys:
    """Return the SSH settings that all members share, which can move to `ssh`."""
    first, *others = members.values()
    return {
        key: first[key]
        for key in ("identity_file", "proxy_command", "jump")
        if key in first and all(keys.get(key) == first[key] for keys in others)
    }
