"""Shows in preview why `pulumi up` could not replace machines or members, which it does before the plan. Pure.

The commands that do this check the same rules again. But by then, other members may have left or stopped.
"""

from collections.abc import Collection

from etcd_cluster.etcd.members import Member
from etcd_cluster.operations.plan import refusals
from etcd_cluster.operations.plan.down_members import plan_owner_repair
from etcd_cluster.operations.plan.join import refuse_renamed, refuse_weak_join
from etcd_cluster.operations.plan.leave import plan_leave
from etcd_cluster.operations.plan.membership import plan_joins
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.plan.stop import healthy_client_urls, refuse_stop
from etcd_cluster.operations.plan.upgrade import refuse_other_minor
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import Pulumi, way
from etcd_cluster.operations.state.member_list import listed_entry, without_members
from etcd_cluster.operations.state.observed import Entry, Observation

# A preview sees that Pulumi creates a membership, but not whether it deletes one before. `leave` checks again.
SKIP_PREVIEW = way(
    Pulumi(arguments=("up", "--skip-preview")),
    when="the configuration of this member is unchanged, and only its last run did not finish",
)


def refuse_replacements(
    seen: Observation, desired: Desired, recreated: Collection[str], joining: Collection[str]
) -> Refusal | None:
    """The first refusal. Pulumi creates the machines of the `recreated` members; the `joining` members join."""
    return (
        refuse_renamed(seen, desired)
        or _elsewhere(seen, {desired.member(name) for name in {*recreated} - {*joining}})
        or _other_minor(seen, desired, joining)
        or _needed(seen, desired, recreated, joining)
        or _refuse_leaving(seen, desired, joining)
        or _refuse_joining(seen, desired, recreated, joining)
    )


def _elsewhere(seen: Observation, staying: Collection[Member]) -> Refusal | None:
    """The refusal if a recreated machine has a new address: its disks have a member with the former address."""
    places = {member.name: member.peer_url for member in staying}
    other = {
        e.name: e.peer_url
        for e in seen.entries or ()
        if places.get(e.name, e.peer_url) != e.peer_url
    }
    return refusals.moved_members(other) if other else None


def _other_minor(seen: Observation, desired: Desired, joining: Collection[str]) -> Refusal | None:
    """The refusal if a joining member has another minor version. If it left first, it could not join again."""
    return next(
        filter(None, (refuse_other_minor(seen, desired, name) for name in sorted(joining))), None
    )


def _needed(
    seen: Observation, desired: Desired, recreated: Collection[str], joining: Collection[str]
) -> Refusal | None:
    """The refusal if the cluster needs a member whose machine is replaced. Machines are replaced one at a time."""
    healthy_urls = healthy_client_urls(seen, desired)
    for name in sorted({*recreated, *joining}):
        member = desired.member(name)
        unknown = (
            seen.entries is None and name not in seen.reached
        )  # only `up` knows whether its machine was deleted
        refusal = (
            None if name in joining or unknown else refuse_stop(name, seen, desired, healthy_urls)
        )
        if refusal and not refusal.retryable:
            return refusal
        # `up` waits for a member that an interrupted run removed, before it replaces the next machine. It does not wait
        # for a new member.
        if name in {*seen.reached, *seen.why_unreachable} and not listed_entry(seen, desired, name):
            seen = _joined(seen, member)
        healthy_urls |= {member.client_url}
    return None


def _joined(seen: Observation, member: Member) -> Observation:
    """The same observation, with the member in the member list."""
    entry = Entry(
        id="",
        name=member.name,
        peer_url=member.peer_url,
        client_url=member.client_url,
        learner=False,
    )
    hosts = [
        host
        if host.entries is None
        else host.model_copy(update={"entries": (*host.entries, entry)})
        for host in seen.hosts
    ]
    return seen.model_copy(update={"hosts": tuple(hosts)})


def _refuse_leaving(
    seen: Observation, desired: Desired, joining: Collection[str]
) -> Refusal | None:
    """The refusal if the first member that leaves and joins again may not leave. The others leave after it is back."""
    answering = {
        host.name for host in seen.hosts if host.status
    }  # these cannot leave before the others
    members = [name for name in sorted(joining) if listed_entry(seen, desired, name)]
    first = min(members, key=lambda name: name in answering, default=None)
    newcomers = frozenset(
        target.name for target in desired.members if not listed_entry(seen, desired, target.name)
    )
    steps = plan_leave(seen, without_members(seen, desired, newcomers), first) if first else None
    return (
        steps.model_copy(update={"fix": (*steps.fix, SKIP_PREVIEW)})
        if isinstance(steps, Refusal)
        else None
    )


def _refuse_joining(
    seen: Observation, desired: Desired, recreated: Collection[str], joining: Collection[str]
) -> Refusal | None:
    """The refusal if a new member may not join, because unhealthy members are repaired only later, by the plan."""
    newcomers = [name for name in sorted(joining) if not listed_entry(seen, desired, name)]
    if (
        not newcomers
        or seen.entries is None
        or plan_joins(seen, desired)
        or plan_owner_repair(seen, desired)
    ):
        return None
    return refuse_weak_join(seen, desired, newcomers[0], {*recreated, *joining})
