"""Asks the cluster about members whose VMs libvirt or the state does not have."""

import pulumi

from etcd_cluster.advice.actions import AGAIN, Command, Local
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors.virsh import HypervisorError, virsh_line
from etcd_cluster.stack import export
from etcd_cluster.stack.logins import with_configured_logins
from etcd_cluster.stack.vms import with_recorded_users
from etcd_cluster.state.client_hosts.hosts import without_client_hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.recorded import MEMBERSHIP


async def answering_members(
    names: tuple[str, ...], spec: ClusterSpec, state: RecordedState
) -> tuple[tuple[str, ...], bool]:
    """Return the members of `names` that may still run, and whether all others have a quorum."""
    if not names:
        return (), False
    from etcd_cluster.plan.questions import quorum_of, voting_entries  # noqa: PLC0415  slow

    _, observation = await _observe_cluster(names[0], spec, state)
    answering = tuple(
        name
        for name in names
        if name in observation.reached or observation.unreachable_host(name).may_be_running
    )
    voters = {entry.name for entry in voting_entries(observation.member_list)}
    others = {host.name for host in observation.hosts_with_quorum} - {*names}
    return answering, len(others & voters) >= quorum_of(len(voters))


async def require_spare_member(name: str, spec: ClusterSpec, state: RecordedState) -> None:
    """Raise HypervisorError if the cluster needs the member, whose VM a killed run has left.

    Such a VM has the member's volumes, so etcd has started on it.
    """
    vm = RecordedVm(name, spec, state).record
    if not vm.has_joined:
        return
    from etcd_cluster.plan.members import stop  # noqa: PLC0415  slow to import

    desired, observation = await _observe_cluster(name, spec, state)
    healthy_urls = stop.healthy_client_urls(observation, desired)
    if refusal := stop.refuse_stop(name, observation, desired, healthy_urls):
        destroy = virsh_line(vm.uri, ("destroy", vm.domain))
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
