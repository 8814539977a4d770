"""Plans the steps that make a running cluster's member list match the configuration. Pure."""

from etcd_cluster.plan.forced_cluster import refuse_expelled
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.members import membership_refusals
from etcd_cluster.plan.members.join import JoinRule, plan_join
from etcd_cluster.plan.questions import members_in_firewalls, names_of
from etcd_cluster.plan.steps import Plan, Refusal, RemoveMember, Step
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues, is_down
from etcd_cluster.state.member_list import leaving_urls, listed_entry, with_other_members
from etcd_cluster.state.observed import Observation, ObservedHost


def plan_membership(
    observation: Observation, desired: Desired, rule: JoinRule = None
) -> Plan | Refusal:
    """Plan to replace lost members, add new ones and remove unconfigured ones, in this order."""
    if not observation.has_quorum:
        return _refuse_lost_data(observation, desired) or ()
    joins = plan_joins(observation, desired, *observation.reached, rule=rule)
    if isinstance(joins, Refusal):
        return joins
    removals = _plan_removals(observation, desired)
    if not joins:
        return removals
    if isinstance(removals, Refusal):
        return joins
    removed_urls = {step.peer_url for step in joins if isinstance(step, RemoveMember)}
    return (*joins, *(step for step in removals if step.peer_url not in removed_urls))


def plan_joins(
    observation: Observation, desired: Desired, *names: str, rule: JoinRule = None
) -> Plan | Refusal:
    """Plan to add the members `names`, one at a time, after any joins that are under way.

    `rule` is an additional check that can refuse a join. If one member is refused but another has
    steps, return the steps, because they may remove the reason for the refusal.
    """
    if expelled := refuse_expelled(observation, desired, names):
        return expelled
    steps: list[Step] = []
    first_refusal: Refusal | None = None
    for name in _join_order(observation, desired, names):
        join = plan_join(observation, desired, name, rule)
        if isinstance(join, Refusal):
            first_refusal = first_refusal or join
        else:
            steps += [step for step in join if step not in steps]
    # The steps of one member may remove the reason for the refusal of another member.
    if steps or first_refusal is None:
        return tuple(steps)
    return first_refusal


def _join_order(observation: Observation, desired: Desired, names: tuple[str, ...]) -> list[str]:
    """Return `names` in join order, preceded by members that etcd already lists, learners first."""
    entries = {name: listed_entry(observation, desired, name) for name in observation.reached}
    # etcd allows one learner at a time. Stopped voters are next: until they are removed, the
    # quorum may need a voter that still runs without its data.
    ranked = sorted(
        (not entry.learner, observation[name].status is not None, name)
        for name, entry in entries.items()
        if entry
    )
    added = [name for *_, name in ranked]
    # Pulumi may still be installing on the host of another member.
    # That member joins with its own command.
    ready = [name for name in added if name in names or not observation[name].missing]
    return [*ready, *sorted(set(names) - set(ready))]


def _plan_removals(
    observation: Observation, desired: Desired
) -> tuple[RemoveMember, ...] | Refusal:
    """Plan to remove unconfigured members. Refuse unless all remaining members are healthy."""
    urls = leaving_urls(observation, desired)
    leaving = [entry for entry in observation.member_list if entry.peer_url in urls]
    if not leaving:
        return ()
    # Failed members leave first: until then, the cluster needs those that work.
    leaving.sort(key=lambda entry: entry.peer_url not in observation.failed)
    names = [entry.name or entry.peer_url for entry in leaving]
    if issues := health_issues(observation, with_other_members(observation, desired, "")):
        return membership_refusals.removing_from_a_weak_cluster(names, issues)
    reason = "it is not in the configuration"
    return tuple(
        RemoveMember(members=(name,), peer_url=entry.peer_url, reason=reason)
        for name, entry in zip(names, leaving, strict=True)
    )


def _refuse_lost_data(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a host has no data, since a cluster without quorum cannot replace it."""
    lost = names_of(host for host in observation.hosts if not host.data)
    if not lost:
        return None
    issues = health_issues(observation, desired)
    return membership_refusals.lost_without_quorum(
        lost, issues, restore_options(observation, desired)
    )


def refuse_minority(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if quorum needs members that were removed from the configuration.

    etcd's member list cannot be read without quorum, so the members are taken from the hosts'
    firewall rules. These rules can be outdated, so other causes of the lost quorum are checked
    first.
    """
    if observation.has_quorum or any(map(is_down, observation.hosts)):
        return None
    learners = [host.name for host in observation.hosts if _may_be_learner(host)]
    voters = members_in_firewalls(observation).difference(learners)
    removed = voters.difference(desired.names)
    if not removed or 2 * len(removed) < len(voters):
        return None
    return membership_refusals.only_a_minority_configured(
        removed, restore_options(observation, desired)
    )


def _may_be_learner(host: ObservedHost) -> bool:
    """Return whether the member is a learner or, if etcd is silent, never finished joining."""
    return host.status.learner if host.status else host.identity is None
