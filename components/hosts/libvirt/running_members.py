"""Refuses to power off or to duplicate a VM that the state does not have, while its member runs."""

from contextlib import suppress

import pulumi

from etcd_cluster.advice.actions import AGAIN, UP, Command, Local, OnHost, RevertKeys, SwitchOff
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.libvirt.recorded_vm import recorded_prefix
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors.domains import domain_name, is_defined
from etcd_cluster.hypervisors.virsh import HypervisorError, virsh_line
from etcd_cluster.stack import export
from etcd_cluster.stack.logins import with_configured_logins
from etcd_cluster.stack.vms import recorded_domains, with_recorded_users
from etcd_cluster.state.client_hosts.hosts import without_client_hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.recorded import MEMBERSHIP

POWER_OFF = "systemctl disable etcd && systemctl poweroff"


async def refuse_second_vms(spec: ClusterSpec, state: RecordedState) -> None:
    """Raise RunError if a member still runs, but not on the hypervisor that is configured for it.

    A new VM would get the same address, MAC address and SSH host key.
    """
    missing = [name for name in spec.vm_members if await _is_vm_missing(name, spec, state)]
    if not missing:
        return
    _, observation = await _observe_cluster(missing[0], spec, state)
    names = tuple(
        name
        for name in missing
        if name in observation.reached or observation.unreachable_host(name).may_be_running
    )
    if not names:
        return
    problem = (
        f"the VM of {', '.join(names)} still answers, but its configured hypervisor does not have "
        "it. A second VM would get the same address."
    )
    note = (
        "Remove the previous VM before its hypervisor returns to this network: it starts at boot."
    )
    fix = (
        fix_option(RevertKeys(keys=(("hypervisors",),)), UP, when="its hypervisor works again"),
        fix_option(
            OnHost(members=names, command=POWER_OFF),
            SwitchOff(members=names),
            AGAIN,
            when="its hypervisor is lost for good",
            note=note,
        ),
    )
    raise messages.RefusedRunError(problem_with_fix(problem, fix))


async def _is_vm_missing(name: str, spec: ClusterSpec, state: RecordedState) -> bool:
    """Return whether the member has joined, and its configured hypervisor lacks its domain.

    The hypervisor is asked only after a change of its `uri`, or if the state has no domain.
    """
    uri = spec.hypervisors[spec.vm_members[name].hypervisor].uri
    recorded = recorded_domains(state.resources, state.cluster).get(name)
    is_in_place = recorded is not None and recorded.uuid and recorded.uri == uri
    if is_in_place or not state.command(f"-{name}{MEMBERSHIP}").urn:
        return False
    with suppress(HypervisorError):  # Pulumi cannot create a VM there either
        return not await is_defined(uri, domain_name(recorded_prefix(state), name))
    return False


async def require_spare_member(name: str, spec: ClusterSpec, state: RecordedState) -> None:
    """Raise HypervisorError if the cluster needs the member, whose VM a killed run has left.

    Such a VM has the member's volumes, so etcd has started on it.
    """
    if not state.command(f"-{name}{MEMBERSHIP}").urn:
        return
    from etcd_cluster.plan.members import stop  # noqa: PLC0415  slow to import

    desired, observation = await _observe_cluster(name, spec, state)
    healthy_urls = stop.healthy_client_urls(observation, desired)
    if refusal := stop.refuse_stop(name, observation, desired, healthy_urls):
        uri = spec.hypervisors[spec.vm_members[name].hypervisor].uri
        destroy = virsh_line(uri, ("destroy", domain_name(recorded_prefix(state), name)))
        converge = Command(arguments=("converge",), stack=pulumi.get_stack())
        fix = (
            fix_option(converge, AGAIN, note="It starts the other members, or shows how to."),
            fix_option(Local(command=destroy), AGAIN, when="you accept an outage"),
        )
        problem = f"a killed run left the VM of {name}, which must be created again. "
        raise HypervisorError(problem_with_fix(problem + refusal.problem, fix))


async def _observe_cluster(
    name: str, spec: ClusterSpec, state: RecordedState
) -> tuple[Desired, Observation]:
    """Return the members with which this one last ran, and their state now."""
    from etcd_cluster.components.bridge.probe import observe_now  # noqa: PLC0415  slow to import

    recorded = export.parse_desired(state.command(f"-{name}{MEMBERSHIP}").stdin)
    recorded = with_recorded_users(without_client_hosts(recorded), state.resources)
    members = tuple(with_configured_logins(recorded.members, spec, replaced=()))
    desired = copy_with(recorded, members=members, known_cluster=state.cluster_id)
    return desired, await observe_now(desired)
