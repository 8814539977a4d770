"""Checks whether a running cluster can change to another release of etcd. Pure."""

from collections.abc import Collection
from functools import lru_cache

from etcd_cluster.etcd.upgrades import Obstacle, upgrade_obstacle
from etcd_cluster.etcd.versions import Version
from etcd_cluster.operations.plan import downgrade, membership_refusals, refusals
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.operations.state.fixes import (
    AGAIN,
    UP,
    ChangeRelease,
    Fix,
    FreeSpace,
    RevertKeys,
    SetKey,
    way,
)
from etcd_cluster.operations.state.health import health_issues
from etcd_cluster.operations.state.member_list import leaving_urls
from etcd_cluster.operations.state.observed import Observation, ObservedHost

SNAPSHOTS = "/opt/etcd/snapshots"


def refuse_release(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if the cluster cannot change from the running release to the desired one."""
    running = {host.name: version for host in _members(seen) if (version := _version(host))}
    # Members that leave may be unhealthy: they are removed first.
    unhealthy = {
        issue.member
        for issue in health_issues(
            seen, desired.model_copy(update={"leaving_urls": leaving_urls(seen, desired)})
        )
    }
    ordered = downgrade.downgrade_target(seen)
    for wanted in {version for target in desired.members if (version := _wanted(target))}:
        if found := upgrade_obstacle(
            running, wanted, unhealthy=unhealthy, asked=desired.downgrade, ordered=ordered
        ):
            return refusals.release_change(str(wanted), found.words, *_fix(found, wanted))
    return _no_room(seen, desired, running.values(), ordered)


def _fix(found: Obstacle, wanted: Version) -> Fix:
    back = RevertKeys(keys=("release",))
    again = f"Change to {wanted} after that."
    if found.first:
        return (
            way(ChangeRelease(minor=found.first), UP, note=again),
            way(back, UP, when="you want no change"),
        )
    if found.downgrade:
        ask = SetKey(key="release.downgrade", value=wanted.minor)
        return (
            way(ask, UP, when="you want etcd to downgrade the data"),
            way(back, UP, when="you do not"),
        )
    return (way(back, UP, note=f"This repairs the members, or shows how to. {again}"),)


def _no_room(
    seen: Observation, desired: Desired, running: Collection[Version], ordered: str
) -> Refusal | None:
    """The refusal if the leader's host has no space for the snapshot before a change of the minor version."""
    wanted = _wanted(desired.members[0])
    leader = next((host for host in seen.hosts if host.status and host.is_leader), None)
    first = (
        wanted
        and all(version.minor != wanted.minor for version in running)
        and ordered != wanted.minor
    )
    if not first or leader is None or leader.status is None or leader.snapshot_room is None:
        return None
    needed = leader.status.db_size * 9 // 8  # as in snapshot.sh
    if leader.snapshot_room > needed:
        return None
    return refusals.release_change(
        str(wanted),
        f"the snapshot before this change needs {needed >> 20} MiB in {SNAPSHOTS} on the host of the leader, "
        f"{leader.name}, but only {leader.snapshot_room >> 20} MiB are free.",
        way(
            FreeSpace(member=leader.name, path=SNAPSHOTS),
            AGAIN,
            note="Old snapshots can be deleted.",
        ),
    )


def refuse_other_minor(
    seen: Observation, desired: Desired, name: str, release: str = ""
) -> Refusal | None:
    """The refusal if a new member has another minor version than the cluster.

    The cluster rejects an earlier version, and a later version needs the checks of an upgrade first. Without `release`,
    the release of the member's revision counts.
    """
    others = {
        version.minor
        for host in _members(seen)
        if host.name != name and (version := _version(host))
    }
    wanted = _parsed(release) if release else _wanted(desired.target(name))
    if wanted and others and wanted.minor not in others:
        return membership_refusals.joining_with_another_minor(name, str(wanted), sorted(others))
    return None


def first_of_minor(seen: Observation, target: DesiredMember) -> str:
    """The new minor version, if this member is the first one of the cluster to run it; empty otherwise."""
    wanted, versions = _wanted(target), [_version(host) for host in _members(seen)]
    later = wanted and all(
        version and version.minor_number < wanted.minor_number for version in versions
    )
    return wanted.minor if wanted and later else ""


def rollback_obstacle(seen: Observation, name: str, former: str | None) -> str:
    """Why a member cannot go back from a later release to the former one; empty if it can.

    Seconds after the last member runs another minor version, etcd changes the cluster and all data to this version. It
    does not wait for our health check. The former binary cannot read either
    (etcd: etcdserver/version/monitor.go, api/membership/downgrade.go).
    """
    before = _released(former)
    if before is None:
        return ""
    members = _members(seen)
    upgraded = any(host.status and _later(_parsed(host.status.storage), before) for host in members)
    runs = name in seen.reached and seen[name].unit.active == "active"
    if not upgraded and not (runs and all(_later(_version(host), before) for host in members)):
        return ""
    return (
        f"{name} cannot go back to etcd {before}, because that release cannot read the current data of the members. "
        "Keep the release in the configuration."
    )


def is_minor_upgrade(former: str | None, wanted: str) -> bool:
    """Whether the desired release has a later minor version than the former one."""
    before = _released(former)
    return before is not None and _later(_parsed(wanted), before)


def _later(version: Version | None, other: Version) -> bool:
    return version is not None and version.minor_number > other.minor_number


def _members(seen: Observation) -> list[ObservedHost]:
    """Hosts with a recorded member of the cluster, without hosts that have only files of a removed member."""
    listed = None if seen.entries is None else {entry.id for entry in seen.entries}
    return [
        h for h in seen.hosts if h.identity and (listed is None or h.identity.member_id in listed)
    ]


def _version(host: ObservedHost) -> Version | None:
    """The version that the member runs, or runs after its next start."""
    return _parsed(host.status.version) if host.status else _released(host.release)


def _released(name: str | None) -> Version | None:
    """The version in the name of a release directory on a host."""
    return _parsed((name or "").partition("-")[0])


def _wanted(target: DesiredMember) -> Version | None:
    return _parsed(target.revision.version)


@lru_cache
def _parsed(text: str) -> Version | None:
    try:
        return Version.parse(text)
    except ValueError:
        return None
