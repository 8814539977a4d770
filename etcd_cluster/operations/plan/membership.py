"""The steps that make the member list of a running cluster match the configuration. Pure."""

from etcd_cluster.operations.plan import membership_refusals
from etcd_cluster.operations.plan.join import plan_join
from etcd_cluster.operations.plan.lost_quorum import restore_ways
from etcd_cluster.operations.plan.steps import Plan, Refusal, RemoveMember, Step
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import health_issues
from etcd_cluster.operations.state.member_list import leaving_urls, with_other_members
from etcd_cluster.operations.state.observed import Observation


def plan_membership(seen: Observation, desired: Desired) -> Plan | Refusal:
    """The steps that change the member list, in their order: replace lost members, add new ones, remove others."""
    if seen.entries is None:
        lost = [host.name for host in seen.hosts if not host.data]
        if not lost:
            return ()
        return membership_refusals.lost_without_quorum(
            lost, health_issues(seen, desired), restore_ways(seen, desired)
        )
    joins = plan_joins(seen, desired, *seen.reached)
    leaves = _leaves(seen, desired)
    if isinstance(joins, Refusal) or not joins:
        return joins or leaves
    if isinstance(leaves, Refusal):
        return joins
    gone = {step.peer_url for step in joins if isinstance(step, RemoveMember)}
    return (*joins, *(leave for leave in leaves if leave.peer_url not in gone))


def plan_joins(seen: Observation, desired: Desired, *names: str) -> Plan | Refusal:
    """The steps with which these members join, one at a time. Members that were added before come first."""
    listed = {entry.peer_url for entry in seen.entries or ()}
    halfway = [name for name in sorted(seen.reached) if desired.member(name).peer_url in listed]
    # Pulumi may still be installing on the host of another member. That member joins with its own command.
    halfway = [name for name in halfway if name in names or not seen[name].missing]
    found: list[Step] = []
    refusal: Refusal | None = None
    for name in (*halfway, *sorted(set(names) - set(halfway))):
        steps = plan_join(seen, desired, name)
        if isinstance(steps, Refusal):
            refusal = refusal or steps
        else:
            found += [step for step in steps if step not in found]
    # The steps of one member may remove the reason for the refusal of another member.
    return tuple(found) or refusal or ()


def _leaves(seen: Observation, desired: Desired) -> tuple[RemoveMember, ...] | Refusal:
    """Removes members that are not in the configuration, one at a time, if all members that stay are healthy."""
    gone = [entry for entry in seen.entries or () if entry.peer_url in leaving_urls(seen, desired)]
    gone.sort(
        key=lambda entry: entry.peer_url not in seen.failed
    )  # failed members first: until then the cluster needs those that work
    issues = health_issues(seen, with_other_members(seen, desired, ""))
    named = [entry.name or entry.peer_url for entry in gone]
    if gone and issues:
        return membership_refusals.removing_from_a_weak_cluster(named, issues)
    return tuple(
        RemoveMember(
            members=(name,), peer_url=entry.peer_url, reason="it is not in the configuration"
        )
        for name, entry in zip(named, gone, strict=True)
    )
