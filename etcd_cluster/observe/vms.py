"""Asks libvirt about the VMs whose hosts are unreachable."""

import asyncio
from collections.abc import Collection, Iterable

from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import BrokenLink, Observation, Unreachable


async def without_stopped_vms(observation: Observation, desired: Desired) -> Observation:
    """Return the observation with VMs marked as unreachable if they stopped during inspection.

    A VM can stop just after its health check. If the hypervisor's storage pool is full, the disk
    writes of the check itself can cause the VM to be paused.
    """
    failed = tuple(
        Unreachable(name=name, reason=inspection.problem)
        for name, inspection in observation.inspections.items()
        if inspection.problem
    )
    asked = await with_vm_states(Observation(hosts=(), unreachable=failed), desired)
    stopped = {
        host.name: host for host in asked.unreachable if host.vm and not host.vm.alternatives
    }
    if not stopped:
        return observation
    return copy_with(
        observation.without_inspections(stopped),
        hosts=tuple(host for host in observation.hosts if host.name not in stopped),
        unreachable=(*observation.unreachable, *stopped.values()),
        broken_links=observation.broken_links and _without_hosts(observation.broken_links, stopped),
        closed_ports=_without_hosts(observation.closed_ports, stopped),
    )


def _without_hosts(links: Iterable[BrokenLink], names: Collection[str]) -> tuple[BrokenLink, ...]:
    return tuple(link for link in links if link.source not in names and link.target not in names)


async def with_vm_states(observation: Observation, desired: Desired) -> Observation:
    """Add libvirt's VM state to each unreachable host that is a VM of this stack.

    Hosts that answered SSH or already have a VM state are skipped.
    """
    on_vms = {member.name for member in desired.members if member.data_volume}
    names = [
        host.name
        for host in observation.unreachable
        if host.name in on_vms and not (host.has_answered or host.vm)
    ]
    if not names:
        return observation
    # Slow to import, and a healthy cluster needs none of it.
    from etcd_cluster.hypervisors import causes, live  # noqa: PLC0415

    domains = await asyncio.to_thread(live.read_recorded_domains, desired)
    # Without a UUID, Pulumi knows that the domain is gone, and its next run creates it.
    asked = [domains[name] for name in names if name in domains and domains[name].uuid]
    vms = await live.read_vms(asked)

    def with_state(host: Unreachable) -> Unreachable:
        vm = vms.get(host.name)
        if vm is None:
            return host
        if not isinstance(vm, live.LiveVm):
            problem = f"its hypervisor {domains[host.name].hypervisor} cannot be read either"
            return copy_with(host, reason=f"{host.reason}, and {problem}")
        state = causes.vm_state(vm)
        reason = state.description
        if state.alternatives:
            reason = f"{host.reason}, although {reason}"
        return copy_with(host, reason=reason, vm=state, slow=host.slow and bool(state.alternatives))

    return copy_with(observation, unreachable=tuple(map(with_state, observation.unreachable)))
