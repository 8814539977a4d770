"""`join` and `leave`: a member joins or leaves a running cluster."""

import asyncio

from etcd_cluster.operations.apply.reconcile import follow_plan
from etcd_cluster.operations.commands.shared.diagnostics import warn
from etcd_cluster.operations.plan import membership_refusals
from etcd_cluster.operations.plan.firewall import with_firewall_step
from etcd_cluster.operations.plan.leave import plan_leave, why_nothing_to_leave
from etcd_cluster.operations.plan.membership import plan_joins
from etcd_cluster.operations.plan.restore.endpoints import endpoint_reminders
from etcd_cluster.operations.plan.steps import Plan, Refusal, Step
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.unreachable import bring_back_way


async def join_cluster(name: str, desired: Desired, hosts: Hosts) -> None:
    """Returns when the member is a recorded voter, or there is no cluster to join; RefusalError otherwise."""

    def steps(seen: Observation, desired: Desired) -> Plan | Refusal:
        planned = plan_joins(seen, desired, name)
        return with_firewall_step(planned, seen, desired) if planned else planned

    done: list[Step] = []
    seen = await follow_plan(steps, desired, hosts, done)
    unknown = seen.unreachable and not any(host.identity for host in seen.hosts)
    cluster_id = await asyncio.to_thread(export.read_cluster_id, desired.stack) if unknown else ""
    if cluster_id:
        back = bring_back_way(seen, desired)
        raise membership_refusals.joining_unseen_cluster(
            name, seen.unreachable_text, back, desired.stack
        ).error()
    if seen.entries is not None:
        print_progress(f"{name} is a member of the cluster")
    for reminder in endpoint_reminders(done, seen, desired):
        warn(reminder)


async def leave_cluster(name: str, desired: Desired, hosts: Hosts) -> None:
    """Returns when the member is not in a cluster any more, even if its host is unreachable; RefusalError otherwise."""
    seen = await follow_plan(lambda seen, desired: plan_leave(seen, desired, name), desired, hosts)
    print_progress(why_nothing_to_leave(seen, desired, name))
    if name in seen.why_unreachable:
        print_progress(
            f"{name}: etcd was not stopped, because the host is unreachable ({seen.why_unreachable[name]})"
        )
