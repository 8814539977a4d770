"""Removes a member from a running cluster."""

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.errors import DeniedError, ScriptError
from etcd_cluster.advice.fixes import FixOption
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.common.copies import copy_with
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.votes import observe_with_votes
from etcd_cluster.plan.client_hosts.order import with_endpoint_steps
from etcd_cluster.plan.members.leave import can_release_host, can_skip_leave, why_nothing_to_leave
from etcd_cluster.plan.planner import plan_early_leave
from etcd_cluster.plan.steps import Plan, Refusal
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import LOCKED
from etcd_cluster.stack.deletions import release_host
from etcd_cluster.state.client_hosts.hosts import with_only_endpoints
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.member_fixes import set_back_action
from etcd_cluster.state.member_notes import NO_NOTES, MemberNotes
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.members.machine import not_stopped_text


async def leave_cluster(
    name: str, desired: Desired, hosts: Hosts, notes: MemberNotes = NO_NOTES
) -> None:
    """Remove the member from etcd, even if its host is unreachable, or raise RefusalError.

    Release its host if it has left. `vacate`, which Pulumi runs next, sees only that host.
    """

    def plan_steps(observation: Observation, desired: Desired) -> Plan | Refusal:
        return with_endpoint_steps(
            plan_early_leave(observation, desired, name, notes), observation, desired
        )

    try:
        observation = await follow_plan(plan_steps, with_only_endpoints(desired), hosts)
    except ScriptError as error:
        if error.script != "archive_data" or error.code == LOCKED:
            raise
        # etcd can no longer use this data. If the host is removed too, `vacate` lists what remains.
        release_host(desired, name)
        print_progress(
            f"{name} has left the cluster, but its data was not archived: {error.reason}"
        )
        return
    except DeniedError as error:
        # Pulumi installs a certificate for root only after this command.
        fix = [_after_revert(one, desired.target(name)) for one in error.fix]
        raise DeniedError(error.problem, *fix) from None
    if can_release_host(observation, desired, name):
        release_host(desired, name)
    print_progress(why_nothing_to_leave(observation, desired, name))
    if name in observation.why_unreachable:
        print_progress(not_stopped_text(name, observation))


def _after_revert(option: FixOption, member: DesiredMember) -> FixOption:
    if UP not in option.actions:
        return option
    note = f"Change {member.name} again after that run. {option.note}"
    return copy_with(option, actions=(set_back_action(member), *option.actions), note=note)


async def leave_before_rollout(
    name: str, desired: Desired, hosts: Hosts, notes: MemberNotes
) -> None:
    """Remove the member from etcd, unless the rollout that follows in this run can do that."""
    if not can_skip_leave(await observe_with_votes(desired, hosts), desired, name, notes):
        await leave_cluster(name, desired, hosts, notes)
