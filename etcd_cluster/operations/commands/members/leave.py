"""`leave`: removes a member from a running cluster."""

from etcd_cluster.operations.apply.reconcile import follow_plan
from etcd_cluster.operations.commands.members.machine import not_stopped_text
from etcd_cluster.operations.commands.shared.declaration import (
    CommandGroup,
    MemberOptions,
    Subcommand,
)
from etcd_cluster.operations.commands.shared.on_hosts import OnHosts, for_member
from etcd_cluster.operations.plan.client_hosts import with_endpoint_steps
from etcd_cluster.operations.plan.leave import plan_leave, why_nothing_to_leave
from etcd_cluster.operations.plan.steps import Plan, Refusal
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.stack.refresh import refresh_for_leave
from etcd_cluster.operations.state.client_hosts import with_only_endpoints
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation


async def leave_cluster(name: str, desired: Desired, hosts: Hosts) -> None:
    """Returns when the member is not in a cluster any more, even if its host is unreachable.

    RefusalError otherwise.
    """

    def plan_steps(seen: Observation, desired: Desired) -> Plan | Refusal:
        return with_endpoint_steps(plan_leave(seen, desired, name), seen, desired)

    seen = await follow_plan(plan_steps, with_only_endpoints(desired), hosts)
    print_progress(why_nothing_to_leave(seen, desired, name))
    if name in seen.why_unreachable:
        print_progress(not_stopped_text(name, seen))


COMMAND = Subcommand(
    name="leave",
    group=CommandGroup.PULUMI,
    summary="remove a member from the running cluster",
    example="m4 --stack production",
    options=MemberOptions,
    action=OnHosts(
        for_member(leave_cluster),
        locks_stack=True,
        with_clients=True,
        runs_on_delete=True,
        refresh=lambda options, desired: refresh_for_leave(desired, options.member),
    ),
    changes_cluster=True,
    detaches=True,
)
