"""Checks whether a running cluster can change to another release of etcd. Pure."""

from collections.abc import Collection
from functools import lru_cache

from etcd_cluster.advice.actions import AGAIN, UP, ChangeRelease, FreeSpace, RevertKeys, SetKey
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd import paths
from etcd_cluster.etcd.upgrades import Obstacle, upgrade_obstacle
from etcd_cluster.etcd.versions import Version
from etcd_cluster.plan import refusals
from etcd_cluster.plan.members import membership_refusals
from etcd_cluster.plan.questions import members_with_data, unhealthy_members
from etcd_cluster.plan.rollout.downgrade import downgrade_target
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.member_list import leaving_urls
from etcd_cluster.state.observed import Observation, ObservedHost

SNAPSHOTS = f"{paths.ROOT}/snapshots"


def refuse_release(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if the cluster cannot change from the running release to the desired one."""
    if desired.waiting and observation.reached.keys() <= set(desired.waiting):
        return None  # no member changes its release in this run
    running = _running_versions(observation)
    # Members that leave may be unhealthy: they are removed first.
    tolerant = copy_with(desired, leaving_urls=leaving_urls(observation, desired))
    unhealthy = unhealthy_members(observation, tolerant)
    enabled_downgrade = downgrade_target(observation)
    if wanted := _parse_version(desired.version):
        obstacle = upgrade_obstacle(
            running, wanted, unhealthy=unhealthy, asked=desired.downgrade, ordered=enabled_downgrade
        )
        if obstacle:
            fix = _options_around(obstacle, wanted, running.values())
            return refusals.release_change(str(wanted), obstacle.message, *fix)
    return _refuse_full_disk(observation, desired, running.values())


def _options_around(obstacle: Obstacle, wanted: Version, running: Collection[Version]) -> Fix:
    previous = max(set(running) - {wanted}, default=wanted)
    revert = RevertKeys(
        keys=(("release",),), values=(SetKey(key=("release", "version"), value=str(previous)),)
    )
    afterwards = f"Change to {wanted} after that."
    if obstacle.first:
        return (
            fix_option(ChangeRelease(minor=obstacle.first), UP, note=afterwards),
            fix_option(revert, UP, when="you want no change"),
        )
    if obstacle.downgrade:
        allow = SetKey(key=("release", "downgrade"), value=wanted.minor)
        return (
            fix_option(allow, UP, when="you want etcd to downgrade the data"),
            fix_option(revert, UP, when="you do not"),
        )
    return (
        fix_option(revert, UP, note=f"This repairs the members, or shows how to. {afterwards}"),
    )


def _refuse_full_disk(
    observation: Observation, desired: Desired, running: Collection[Version]
) -> Refusal | None:
    """Return a refusal if the leader lacks space for the snapshot before a minor version change."""
    wanted = _parse_version(desired.version)
    if wanted is None or downgrade_target(observation) == wanted.minor:
        return None
    if any(version.minor == wanted.minor for version in running):
        return None  # the minor version stays, or its change has begun
    leader = next((host for host in observation.hosts if host.is_leader), None)
    if leader is None or leader.status is None or leader.snapshot_room is None:
        return None
    needed = leader.status.db_size * 9 // 8  # as in snapshot.sh
    if leader.snapshot_room > needed:
        return None
    free_space = FreeSpace(member=leader.name, path=SNAPSHOTS)
    return refusals.release_change(
        str(wanted),
        f"the snapshot before this change needs {needed >> 20} MiB in {SNAPSHOTS} "
        f"on the host of the leader, {leader.name}, "
        f"but only {leader.snapshot_room >> 20} MiB are free.",
        fix_option(free_space, AGAIN, note="Old snapshots can be deleted."),
    )


def refuse_other_minor(
    observation: Observation, desired: Desired, name: str, release: str = ""
) -> Refusal | None:
    """Return a refusal if a new member has a different minor etcd version than the cluster.

    The cluster rejects an older version, and a newer one needs the upgrade checks first. `release`
    is the new member's etcd version. It defaults to the version in `desired`.
    """
    running = [
        version for other, version in _running_versions(observation).items() if other != name
    ]
    wanted = _parse_version(release or desired.target(name).file_set.version)
    if wanted and running and all(version.minor != wanted.minor for version in running):
        return membership_refusals.joining_with_another_minor(name, wanted, running)
    return None


def refuse_minor_during_bootstrap(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if the data of an unfinished bootstrap is from another minor version.

    Such a bootstrap switches all members at once, without the checks of an upgrade or a downgrade.
    """
    holders = members_with_data(observation)
    for name in holders:
        begun = _running_version(observation[name])
        wanted = _desired_version(desired.target(name))
        if begun and wanted and begun.minor != wanted.minor:
            return refusals.release_changed_during_bootstrap(holders, str(begun), str(wanted))
    return None


def first_of_minor(observation: Observation, target: DesiredMember) -> str:
    """Return `target`'s desired minor version if it is newer than all running ones, else ""."""
    wanted = _desired_version(target)
    if wanted is None:
        return ""
    if all(_is_later_minor(wanted, _running_version(host)) for host in _member_hosts(observation)):
        return wanted.minor
    return ""


def rollback_obstacle(observation: Observation, name: str, previous: str | None) -> str:
    """Return why a member cannot roll back to the `previous` etcd release, or "" if it can.

    Seconds after the last member starts a newer minor version, etcd raises the cluster version and
    migrates all data, without waiting for this tool's health check. The previous release cannot
    start after either change (etcd: etcdserver/version/monitor.go, api/membership/downgrade.go).
    """
    before = _release_version(previous)
    if before is None:
        return ""
    hosts = _member_hosts(observation)
    data_versions = [_parse_version(host.status.storage) for host in hosts if host.status]
    has_later_data = any(_is_later_minor(version, before) for version in data_versions)
    is_active = name in observation.reached and observation[name].unit.active == "active"
    all_run_later = all(_is_later_minor(_running_version(host), before) for host in hosts)
    if has_later_data or (is_active and all_run_later):
        return (
            f"{name} cannot go back to etcd {before}, "
            "because that release cannot read the current data of the members. "
            "Keep the release in the configuration."
        )
    return ""


def is_minor_upgrade(previous: str | None, wanted: str) -> bool:
    """Return whether the desired release has a later minor version than the previous one."""
    return _is_later_minor(_parse_version(wanted), _release_version(previous))


def has_desired_minor(host: ObservedHost, target: DesiredMember) -> bool:
    """Return whether the member's release and its desired one have the same minor version."""
    active, wanted = _running_version(host), _desired_version(target)
    return active is not None and wanted is not None and active.minor == wanted.minor


def _is_later_minor(version: Version | None, other: Version | None) -> bool:
    """Return whether `version` has a later minor than `other`; False if either is unknown."""
    if version is None or other is None:
        return False
    return version.minor_number > other.minor_number


def _member_hosts(observation: Observation) -> list[ObservedHost]:
    """Return the hosts that have a member identity, except those whose member was removed."""
    listed_ids = {entry.id for entry in observation.member_list}
    return [
        observation[name]
        for name, identity in observation.identities.items()
        if not observation.has_quorum or identity.member_id in listed_ids
    ]


def _running_versions(observation: Observation) -> dict[str, Version]:
    versions = {}
    for host in _member_hosts(observation):
        if version := _running_version(host):
            versions[host.name] = version
    return versions


def _running_version(host: ObservedHost) -> Version | None:
    """Return the version that the member runs, or will run after its next start."""
    if host.status:
        return _parse_version(host.status.version)
    return _release_version(host.release)


def _release_version(directory: str | None) -> Version | None:
    """Parse the version from the name of a release directory on a host."""
    return _parse_version((directory or "").partition("-")[0])


def _desired_version(target: DesiredMember) -> Version | None:
    return _parse_version(target.file_set.version)


@lru_cache
def _parse_version(text: str) -> Version | None:
    try:
        return Version.parse(text)
    except ValueError:
        return None
