"""Plans the bootstrap of a cluster that does not exist yet, or whose bootstrap was interrupted. Pure."""

from etcd_cluster.etcd.members import initial_cluster
from etcd_cluster.operations.plan import refusals
from etcd_cluster.operations.plan.lost_quorum import newest_member
from etcd_cluster.operations.plan.steps import (
    Bootstrap,
    Plan,
    RecordMembers,
    Refusal,
    Start,
    SwitchRevision,
)
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import Fix
from etcd_cluster.operations.state.health import health_issues, is_outdated
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.unreachable import bring_back_way, fix_before_new_cluster


def plan_bootstrap(seen: Observation, desired: Desired) -> Plan | Refusal:
    """No reachable host has data: bootstraps a new cluster, but only if every host answers."""
    names = tuple(target.name for target in desired.members)
    if seen.unreachable:
        return refusals.unreachable_before_bootstrap(
            seen.unreachable_text, bring_back_way(seen, desired)
        )
    strangers = [
        host.name
        for host in seen.hosts
        if host.status or (host.unit.started and host.initial is None)
    ]
    if strangers:
        return refusals.foreign_etcd(strangers)
    if not _bootstrapped(seen, desired):
        first = Bootstrap(members=names, reason="no host has data or an identity")
        return (first, Start(members=names), RecordMembers(members=names))
    return _start_and_record(seen, names)


def _start_and_record(seen: Observation, names: tuple[str, ...]) -> Plan:
    idle = tuple(host.name for host in seen.hosts if not host.unit.started)
    return (
        *([Start(members=idle, reason="not running")] if idle else []),
        RecordMembers(members=names),
    )


def _bootstrapped(seen: Observation, desired: Desired) -> bool:
    """Whether all hosts have the settings of one bootstrap, with these members and the desired revision."""
    blocks = {host.initial for host in seen.hosts}
    [block, *others] = blocks
    current = all(seen[target.name].current == target.revision.id for target in desired.members)
    members = initial_cluster(desired.voters)
    return (
        current
        and not others
        and block is not None
        and block.state == "new"
        and block.cluster == members
    )


def finish_bootstrap(seen: Observation, desired: Desired) -> Plan | Refusal:
    """Some hosts have data, but no member was ever recorded: a bootstrap was interrupted, or failed on a member."""
    if refusal := _broken_bootstrap(seen, desired):
        return refusal
    names = tuple(target.name for target in desired.members)
    reached = [target for target in desired.members if target.name in seen.reached]
    other = tuple(target.name for target in reached if is_outdated(seen[target.name], target))
    if not health_issues(seen, desired):
        return (RecordMembers(members=names),)
    change = (
        [SwitchRevision(members=other, reason="the bootstrap was interrupted")] if other else []
    )
    return (*change, *_start_and_record(seen, names))


def _broken_bootstrap(seen: Observation, desired: Desired) -> Refusal | None:
    holders = {host.name: host.initial for host in seen.hosts if host.data}
    foreign = [name for name, initial in holders.items() if initial is None]
    if foreign:
        return refusals.foreign_data(foreign)
    [first, *_] = [initial for initial in holders.values() if initial]
    others = [
        host.name
        for host in seen.hosts
        if host.initial is None or host.initial.token != first.token
    ]
    if others:
        return refusals.bootstrap_interrupted(holders, others, _keep_data(seen, desired))
    members = initial_cluster(desired.voters)
    if first.cluster != members:
        return refusals.members_changed_during_bootstrap(holders, first.cluster, members)
    return None


def _keep_data(seen: Observation, desired: Desired) -> Fix:
    """A cluster accepts writes before its members are recorded."""
    source = seen.reached.get(newest_member(seen))
    holders = [host.name for host in seen.hosts if host.data]
    move = (refusals.into_new_bootstrap(holders, source, desired.stack),) if source else ()
    return fix_before_new_cluster(seen, desired) or move
