"""Checks that new VMs get their network and their addresses, and can be reached. Pure."""

import shlex
from collections.abc import Iterator, Mapping
from html import escape

from etcd_cluster.advice.actions import SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.config.hosts import HypervisorSpec
from etcd_cluster.config.namespace import key_path
from etcd_cluster.hypervisors import reservations
from etcd_cluster.hypervisors.facts import VirtualNetwork
from etcd_cluster.hypervisors.virsh import remote_host, virsh_line
from etcd_cluster.hypervisors.work import HypervisorWork, VmWork
from etcd_cluster.preflight.finding import Finding, error, warning

SHARE_NETWORK = "put all VMs into one network of one hypervisor, or on bridges to a common network"
HAS_ROUTE = "If you have set up a route or a tunnel, add nat to preflight.skip"
NEEDS = {  # by the mode of forwarding
    "vepa": "a switch that sends frames back to the same port",
    "passthrough": "a free physical interface for each VM",
    "hostdev": "a free virtual function for each VM, and its driver in the image",
}


def check_network(work: HypervisorWork) -> Iterator[Finding]:
    """Check that the network or bridge exists and matches the configuration."""
    network = work.network
    if work.spec.bridge:
        yield from _check_bridge(work, work.spec.bridge)
    elif network is None:
        fix = _create_advice(work) + work.choice_advice("network", work.facts.networks)
        yield error("network", f"it has no network {work.spec.network}", fix)
    else:
        if not network.is_active:
            fix = work.start_advice("net", network.name)
            yield error("network", f"{network.title} is not active", fix)
        if network.addresses and not work.is_established:
            yield from _check_subnet(work, network)
        for name in work.created:
            for finding in _check_address(work, network, name):
                is_repair = work.vms[name].is_established
                yield copy_with(finding, level="warning") if is_repair else finding


def _create_advice(work: HypervisorWork) -> str:
    spec = work.spec
    name, subnet = spec.network or "", spec.subnet
    address = spec.gateway or next(iter(subnet.hosts()))
    ip = f"<ip family='ipv{subnet.version}' address='{address}' prefix='{subnet.prefixlen}'/>"
    commands = [("net-define", "/dev/stdin"), ("net-start", name), ("net-autostart", name)]
    xml = f"<network><name>{escape(name)}</name><forward/>{ip}</network>".replace("'", '"')
    define_command, *start = (virsh_line(spec.uri, command) for command in commands)
    lead = "to create a NAT network, run on this machine"
    return with_commands(lead, f"echo {shlex.quote(xml)} | {define_command}", *start)


def _check_bridge(work: HypervisorWork, bridge: str) -> Iterator[Finding]:
    exists = work.facts.bridges.get(bridge)
    if exists is None and not work.is_established:
        found = f"the bridge {bridge} was not checked, because libvirt cannot look up interfaces"
        lead = "make sure that this command works on the hypervisor"
        yield warning(
            "network", found, with_commands(lead, shlex.join(["ip", "link", "show", bridge]))
        )
    elif exists is False:
        fix = (
            f"create this bridge, or correct {key_path(work.key('bridge'))}. "
            "If only libvirt does not see it, add network to preflight.skip"
        )
        level = warning if work.is_established else error  # netcf does not see every bridge
        yield level("network", f"it has no bridge {bridge}", fix)


def _check_subnet(work: HypervisorWork, network: VirtualNetwork) -> Iterator[Finding]:
    spec = work.spec
    interfaces = [own.interface for own in network.addresses]
    own = next((one for one in interfaces if one.network.overlaps(spec.subnet)), interfaces[0])
    gateway = SetKey(key=work.key("gateway"), value=str(own.ip))
    if any(member.address not in own.network for member in work.created.values()):
        subnet = SetKey(key=work.key("subnet"), value=str(own.network))
        fix = fix_option(subnet, gateway, note="Then give its members addresses in this subnet.")
        found = f"{network.title} has the subnet {own.network}, not {spec.subnet}"
        yield error("network", found, str(fix))
    elif network.mode and spec.gateway not in (None, own.ip):
        found = f"{network.title} has the gateway {own.ip}, not {spec.gateway}"
        yield warning("network", found, str(fix_option(gateway)))


def _check_address(work: HypervisorWork, network: VirtualNetwork, name: str) -> Iterator[Finding]:
    own = work.reservation(name)
    subject = f"{own.address}, the address of {name}, is"
    fix = f"write another address into {key_path(('members', name, 'address'))}"
    if any(one.interface.ip == own.address for one in network.addresses):
        yield error("address", f"{subject} that of the hypervisor", fix)
    for found in network.reservations:
        if found.address == own.address and not reservations.is_of_same_vm(found, own):
            free = virsh_line(work.spec.uri, reservations.update_command("delete", network, found))
            fix += with_commands(".\nOr, if that guest is gone for good, run on this machine", free)
            yield error("address", f"{subject} reserved for {found.name or found.mac}", fix)
            return
    for lease in network.leases:
        if lease.address == own.address and lease.mac != work.created[name].mac_address:
            yield error("address", f"{subject} leased to {lease.name or lease.mac}", fix)


def check_reach(work: HypervisorWork) -> Iterator[Finding]:
    """Yield findings if a NAT or isolated network hides the VMs from this machine or members."""
    network, spec = work.network, work.spec
    if network is None or not network.is_closed or work.is_established:
        return
    if remote_host(spec.uri) and not (spec.jump or spec.proxy_command):
        fix = (
            f"set {key_path(work.key('jump'))} to the hypervisor itself, "
            f"as {manual_page('vms')} shows"
        )
        found = f"this machine cannot reach VMs in {network.title}"
        yield error("nat", found, f"{fix}. {HAS_ROUTE}")
    if len(work.cluster.vm_members) < len(work.cluster.members):
        found = f"members on existing hosts outside of {network.title} cannot reach its VMs"
        yield warning("nat", found, f"put the VMs on a bridge. {HAS_ROUTE}")


def check_forwarding(work: HypervisorWork) -> Iterator[Finding]:
    """Check that the libvirt network's mode lets traffic reach the VMs and pass between them."""
    network, spec = work.network, work.spec
    if network is None or work.is_established:
        return
    title, host = network.title, remote_host(spec.uri)
    use_bridge = (
        f"set {key_path(work.key('bridge'))} to a bridge of the hypervisor, "
        "and remove its `network`"
    )
    is_via_hypervisor = (
        str(spec.jump.address) == host if spec.jump else not (host or spec.proxy_command)
    )
    if is_via_hypervisor and network.is_direct:
        found = f"the hypervisor cannot reach its own VMs in {title}, which uses macvtap or SR-IOV"
        yield error("network", found, f"{use_bridge}. Or connect from another machine")
    elif is_via_hypervisor and not (network.mode or network.addresses):
        yield error("network", f"the hypervisor has no address in {title}", use_bridge)
    if len(work.vms) > 1 and (network.isolates_ports or network.mode == "private"):
        yield error("network", f"VMs in {title} cannot reach each other", use_bridge)
    elif needs := NEEDS.get(network.mode):
        found = f"{title} has the mode {network.mode}, which needs {needs}. That was not checked"
        yield warning("network", found, f"check this requirement, or {use_bridge}")


def check_other_vms(work: HypervisorWork, all_vms: Mapping[str, VmWork]) -> Iterator[Finding]:
    """Yield an error if other member VMs cannot reach this hypervisor's NAT or isolated network."""
    network, cluster = work.network, work.cluster
    if network is None or not network.is_closed:
        return
    members = cluster.vm_members
    established = {members[name].hypervisor for name, vm in all_vms.items() if vm.is_established}
    outside = [
        name
        for name, member in members.items()
        if not _is_in_network(cluster.hypervisors[member.hypervisor], work, network)
        and not {work.name, member.hypervisor} <= established
    ]
    if outside:
        found = f"{', '.join(outside)} cannot reach its VMs in {network.title}"
        yield error("nat", found, f"{SHARE_NETWORK}. {HAS_ROUTE}")


def _is_in_network(other: HypervisorSpec, work: HypervisorWork, network: VirtualNetwork) -> bool:
    is_same_machine = remote_host(other.uri) == remote_host(work.spec.uri)
    return is_same_machine and (other.network == network.name or other.bridge == network.bridge)
