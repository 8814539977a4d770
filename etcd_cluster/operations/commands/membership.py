"""`join` and `leave`: a member joins or leaves a running cluster."""

import asyncio

from etcd_cluster.operations.apply.reconcile import follow
from etcd_cluster.operations.commands.diagnostics import warn
from etcd_cluster.operations.plan import membership_refusals
from etcd_cluster.operations.plan.firewall import preceded
from etcd_cluster.operations.plan.grown import reminders
from etcd_cluster.operations.plan.leave import leaving, nothing_to_leave
from etcd_cluster.operations.plan.membership import entrances
from etcd_cluster.operations.plan.steps import Plan, Refusal, Step
from etcd_cluster.operations.progress import say
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.unreachable import bring_back


async def join(name: str, desired: Desired, hosts: Hosts) -> None:
    """Returns when the member is a recorded voter, or there is no cluster to join; RefusalError otherwise."""

    def steps(seen: Observation, desired: Desired) -> Plan | Refusal:
        planned = entrances(seen, desired, name)
        return preceded(planned, seen, desired) if planned else planned

    done: list[Step] = []
    seen = await follow(steps, desired, hosts, done)
    unknown = seen.unreachable and not any(host.identity for host in seen.hosts)
    cluster_id = await asyncio.to_thread(export.known_cluster, desired.stack) if unknown else ""
    if cluster_id:
        back = bring_back(seen, desired)
        raise membership_refusals.joining_in_the_dark(name, seen.unreachable_text, back, desired.stack).error()
    if seen.entries is not None:
        say(f"{name} is a member of the cluster")
    for reminder in reminders(done, seen, desired):
        warn(reminder)


async def leave(name: str, desired: Desired, hosts: Hosts) -> None:
    """Returns when the member is not in a cluster any more, even if its host is unreachable; RefusalError otherwise."""
    seen = await follow(lambda seen, desired: leaving(seen, desired, name), desired, hosts)
    say(nothing_to_leave(seen, desired, name))
    if name in seen.why_unreachable:
        say(f"{name}: etcd was not stopped, because the host is unreachable ({seen.why_unreachable[name]})")
