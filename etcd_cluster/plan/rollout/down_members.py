"""Plans to start or repair unresponsive members, before anything else changes. Pure."""

from collections.abc import Collection

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.questions import (
    can_repairs_bring_quorum,
    has_healthy_majority,
    names_of,
    outdated_members,
    reached_members,
)
from etcd_cluster.plan.rollout.upgrade import has_desired_minor
from etcd_cluster.plan.steps import (
    Plan,
    RenewCertificates,
    RepairOwner,
    RestartFrozen,
    Roll,
    Start,
    SwitchFileSet,
)
from etcd_cluster.state.causes import known_cause
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.health import (
    has_unrecorded_file_set,
    is_down,
    is_outdated,
    is_restart_needed,
)
from etcd_cluster.state.last_change import crashes_without_cause
from etcd_cluster.state.member_list import listed_entry, matches_entry
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.rebuilds import is_repaired_by_rebuild


def can_start(observation: Observation, desired: Desired, target: DesiredMember) -> bool:
    """Return whether the member is stopped and has its data, current files and a writable disk."""
    host = observation[target.name]
    if host.unit.is_started or host.read_only or is_outdated(host, target):
        return False
    return _has_member_data(observation, desired, target.name)


def plan_starts(observation: Observation, desired: Desired) -> Plan:
    """Plan the starts and repairs that need no new files, so they can precede a join."""
    reached = reached_members(observation, desired)
    if stopped := names_of(target for target in reached if can_start(observation, desired, target)):
        return (Start(members=stopped, reason="not running"),)
    return plan_frozen_restart(observation, desired) or plan_owner_repair(observation, desired)


def down_and_outdated(observation: Observation, desired: Desired) -> list[str]:
    """Return the members that are down, have their data and a writable disk, and are outdated.

    A member is outdated if it does not use the desired etcd release, settings and certificates.
    """
    return [
        name
        for name in outdated_members(observation, desired)
        if observation[name].status is None and not observation[name].read_only
        if _has_member_data(observation, desired, name)
    ]


def plan_start_outdated(observation: Observation, desired: Desired, down: Collection[str]) -> Plan:
    """Plan to bring back the outdated members in `down`.

    Without quorum, members that have crashed are rolled, which is how a revert reaches them. If an
    interrupted run left members on a file set (release, settings and certificates) that was never
    healthy, that may be why they are down, so they switch to the desired one. With quorum, stopped
    members start with the file set they have.
    """
    if needed := members_for_quorum(observation, desired):
        names = (*_failing_with_new_files(observation, desired), *needed)
        return tuple(Roll(members=(name,), restarted=True, reason="no quorum") for name in names)
    if untested := tuple(name for name in down if _has_untested_file_set(observation[name])):
        return (SwitchFileSet(members=untested, reason="down since an interrupted change"),)
    stopped = tuple(name for name in down if not observation[name].unit.is_started)
    if stopped and observation.has_quorum:
        return (Start(members=stopped, reason="not running"),)
    return ()


def _failing_with_new_files(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the members that crash with the desired files, and can be rolled back.

    They must run with these files before another member gets them.
    """
    hosts = [observation[target.name] for target in reached_members(observation, desired)]
    return names_of(
        host
        for host in hosts
        if host.last_good and has_unrecorded_file_set(host, desired.target(host.name))
        if crashes_without_cause(host, observation)
    )


def members_for_quorum(observation: Observation, desired: Desired) -> list[str]:
    """Return the members that get the desired files to bring quorum back, in this order.

    A member that runs keeps its files, because it may still serve clients. So does one with another
    minor version, whose change needs a healthy cluster. A member with a fault of its own comes
    last, because its failure ends the run.
    """
    has_quorum = observation.has_quorum or observation.unread_voters
    if (
        has_quorum
        or len(desired.members) == 1
        or not can_repairs_bring_quorum(observation, desired)
    ):
        return []
    names = [
        name
        for name in down_and_outdated(observation, desired)
        if is_down(observation[name]) and has_desired_minor(observation[name], desired.target(name))
        if not _needs_only_a_start(observation[name], desired.target(name))
    ]
    return sorted(names, key=lambda name: known_cause(observation[name], observation) is not None)


def _needs_only_a_start(host: ObservedHost, target: DesiredMember) -> bool:
    """Return whether etcd was stopped on files that have worked. The desired ones may not.

    A stopped unit keeps its number of restarts, even if their cause was repaired long ago. So they
    count against its files only if the user goes back to earlier ones.
    """
    counts_restarts = host.unit.is_started or host.is_revert(target.file_set)
    has_crashed = host.unit.has_crashed if counts_restarts else host.unit.has_failed
    return host.current == host.last_good and not has_crashed


def plan_frozen_restart(observation: Observation, desired: Desired) -> Plan:
    """Plan to kill and restart members whose etcd process hangs, keeping their current files.

    They do not vote, so the restart needs no quorum and may restore it.
    """
    frozen = tuple(
        name
        for name in names_of(reached_members(observation, desired))
        if observation[name].frozen
        and observation[name].current
        and _has_member_data(observation, desired, name)
    )
    return (RestartFrozen(members=frozen, reason="etcd is frozen"),) if frozen else ()


def plan_owner_repair(observation: Observation, desired: Desired) -> Plan:
    """Plan to repair members that crash or do not answer because their files have the wrong owner.

    This tool corrects the owner when it starts a member, but a restart by systemd does not. The
    repair may restore quorum, so it comes before all steps that need healthy members.
    """
    hosts = [
        observation[name]
        for name in names_of(reached_members(observation, desired))
        if observation[name].has_wrong_owner and _has_member_data(observation, desired, name)
    ]
    if failed := names_of(host for host in hosts if host.unit.has_failed):
        return (Start(members=failed, reason="the user etcd gets its files back"),)
    # etcd reads its certificates at each handshake, so it needs no restart.
    silent = names_of(host for host in hosts if host.runs_without_answer and not host.runs_as_other)
    return (RepairOwner(members=silent),) if silent else ()


def plan_renewal(observation: Observation, desired: Desired) -> Plan:
    """Plan to give new certificates to the members that do not answer clients without them.

    etcd reads its CAs only at startup. If they have expired or are revoked, no restarted member
    could connect to one that still runs with them, or pass its health check. So all restart.
    """
    names = _members_to_renew(observation, desired)
    is_revoked = desired.renewal is not None and desired.renewal.revoked
    restarted = any(
        is_restart_needed(host, desired.target(host.name)) and (is_revoked or "CA" in host.expired)
        for host in observation.hosts
        if host.name in names
    )
    reason = "clients reject the current ones"
    return (RenewCertificates(members=names, restarted=restarted, reason=reason),) if names else ()


def with_only_new_certificates(
    observation: Observation, desired: Desired, names: Collection[str]
) -> Desired:
    """Return a desired state in which these members keep their current release and settings."""

    def kept(target: DesiredMember) -> DesiredMember:
        host, wanted = observation[target.name], target.file_set
        file_set = copy_with(wanted, release=host.release or wanted.release, settings=host.settings)
        if host.restart == wanted.restart or file_set == wanted:
            return target
        # The real digest is unknown. With this one, any other file set needs a restart.
        return copy_with(target, file_set=copy_with(file_set, restart=file_set.id))

    members = [kept(target) if target.name in names else target for target in desired.members]
    return copy_with(desired, members=tuple(members))


def _members_to_renew(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the running members that do not answer clients and need only new certificates.

    Members with expired certificates still vote over open connections. They are renewed together,
    because none would pass its health check if renewed alone.

    Without quorum, it is unknown whose certificates have expired, so all running members with
    outdated certificates are returned. The result is empty if too few members are left for a
    quorum.
    """
    outdated = outdated_members(observation, desired)
    renewable = tuple(
        name for name in outdated if _can_renew(observation[name], desired.target(name))
    )
    if not observation.has_quorum and not has_healthy_majority(observation, desired):
        return renewable if can_repairs_bring_quorum(observation, desired) else ()
    return tuple(name for name in renewable if _is_rejected_by_clients(observation[name]))


def _has_member_data(observation: Observation, desired: Desired, name: str) -> bool:
    """Return whether the host has the data of the member that is in etcd's member list."""
    host = observation[name]
    if not host.data:
        return False
    if not observation.has_quorum:
        return True  # the member list cannot be read
    entry = listed_entry(observation, desired, name)
    if entry is None or is_repaired_by_rebuild(host, desired):
        return False
    return host.identity is None or matches_entry(host, entry)


def _has_untested_file_set(host: ObservedHost) -> bool:
    """Return whether neither the member's active nor its running files are marked as healthy."""
    return host.last_good is None or host.last_good not in {host.current, host.running}


def _can_renew(host: ObservedHost, target: DesiredMember) -> bool:
    """Return whether the member runs, and needs no restart or must replace expired certificates."""
    replaces_expired = bool(host.expired) and host.credentials != target.file_set.credentials
    return host.unit.is_started and (host.restart == target.file_set.restart or replaces_expired)


def _is_rejected_by_clients(host: ObservedHost) -> bool:
    is_wrong = any(certificate.is_wrong for certificate in host.served)
    return host.status is None and (is_wrong or bool(host.expired))
