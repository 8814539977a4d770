"""Plans the bootstrap of a new cluster, or finishes one that was interrupted. Pure.

Every host in the roster must be reachable, because a killed run may have left a cluster on it.
"""

from etcd_cluster.advice.fixes import Fix
from etcd_cluster.etcd.members import initial_cluster
from etcd_cluster.plan import refusals
from etcd_cluster.plan.alarms import refuse_alarms
from etcd_cluster.plan.lost_quorum import newest_member
from etcd_cluster.plan.questions import members_with_data, names_of, outdated_members
from etcd_cluster.plan.rollout.down_members import plan_owner_repair
from etcd_cluster.plan.rollout.upgrade import refuse_minor_during_bootstrap
from etcd_cluster.plan.steps import Bootstrap, Plan, RecordMembers, Refusal, Start, SwitchFileSet
from etcd_cluster.state.causes import damage_cause, has_lost_first_data
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.unreachable import (
    bring_back_option,
    fix_before_new_cluster,
    options_if_still_away,
)


def plan_bootstrap(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Plan a new cluster, or refuse if a host is unreachable or runs an unmanaged etcd."""
    if observation.unreachable:
        fix = _options_to_reach_all(observation, desired)
        return refusals.unreachable_before_bootstrap(observation, fix)
    if foreign := names_of(host for host in observation.hosts if _has_foreign_etcd(host)):
        return refusals.foreign_etcd(foreign)
    names = desired.names
    if _has_bootstrap_settings(observation, desired):
        return _start_and_record(observation, names)
    return (
        Bootstrap(members=names, reason="no host has data or an identity"),
        Start(members=names),
        RecordMembers(members=names),
    )


def finish_bootstrap(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Plan the rest of a bootstrap that created data but did not record any member's identity."""
    if refusal := _refuse_broken_bootstrap(observation, desired) or refuse_alarms(
        observation, desired
    ):
        return refusal
    names = desired.names
    if not health_issues(observation, desired):
        return (RecordMembers(members=names),)
    if refusal := refuse_minor_during_bootstrap(observation, desired):
        return refusal
    if repair := plan_owner_repair(observation, desired):
        return repair
    # SwitchFileSet restarts its members together, so serving ones are recorded, then rolled.
    serving = names_of(observation.hosts_with_quorum)
    outdated = tuple(name for name in outdated_members(observation, desired) if name not in serving)
    can_start = any(host.current and not host.unit.is_started for host in observation.hosts)
    if outdated and not (serving and can_start):
        switch = SwitchFileSet(members=outdated, reason="the bootstrap was interrupted")
        return (switch, *_start_and_record(observation, names))
    if observation.unreachable and not can_start:
        fix = _options_to_reach_all(observation, desired)
        return refusals.unreachable_host(observation, fix, ())
    return _start_and_record(observation, names)


def _options_to_reach_all(observation: Observation, desired: Desired) -> Fix:
    return (
        bring_back_option(observation, desired),
        *options_if_still_away(observation, desired, observation.why_unreachable),
    )


def _start_and_record(observation: Observation, names: tuple[str, ...]) -> Plan:
    record = RecordMembers(members=names)
    stopped = (
        host for host in observation.hosts if not host.unit.is_started or host.fails_for_its_owner
    )
    if members := names_of(stopped):
        return (Start(members=members, reason="not running"), record)
    return (record,)


def _has_foreign_etcd(host: ObservedHost) -> bool:
    """Return whether this host, which has no data, runs an etcd that this tool did not start."""
    return host.status is not None or (host.unit.is_started and host.initial is None)


def _has_bootstrap_settings(observation: Observation, desired: Desired) -> bool:
    """Return whether all hosts are already configured to bootstrap the same, desired cluster."""
    [initial, *others] = {host.initial for host in observation.hosts}
    if others or initial is None:
        return False
    if initial.state != "new" or initial.cluster != initial_cluster(desired.voters):
        return False
    return all(observation[target.name].current == target.file_set.id for target in desired.members)


def _refuse_broken_bootstrap(observation: Observation, desired: Desired) -> Refusal | None:
    holders = members_with_data(observation)
    foreign = [name for name in holders if observation[name].initial is None]
    begun = observation[holders[0]].initial
    if foreign or begun is None:
        return refusals.foreign_data(foreign)
    others = names_of(
        host
        for host in observation.hosts
        if host.initial is None or host.initial.token != begun.token
    )
    if others:
        return refusals.bootstrap_interrupted(
            holders, others, _options_to_keep_data(observation, desired)
        )
    lost = names_of(
        host
        for host in observation.hosts
        if has_lost_first_data(host) or damage_cause(host, observation)
    )
    if lost:
        keep_data = _options_to_keep_data(observation, desired)
        return refusals.data_lost_during_bootstrap(_begun_members(observation), lost, keep_data)
    configured = initial_cluster(desired.voters)
    if begun.cluster != configured:
        return refusals.members_changed_during_bootstrap(holders, begun.cluster, configured)
    return None


def _options_to_keep_data(observation: Observation, desired: Desired) -> Fix:
    """Return the fix options that preserve what clients wrote during an unfinished bootstrap."""
    if fix := fix_before_new_cluster(observation, desired):
        return fix
    source = observation.reached.get(newest_member(observation))
    if source is None:
        return ()
    return (refusals.into_new_bootstrap(_begun_members(observation), source, desired.stack),)


def _begun_members(observation: Observation) -> tuple[str, ...]:
    """Return the members that have data, or that lost it during the unfinished bootstrap."""
    return names_of(host for host in observation.hosts if host.data or has_lost_first_data(host))
