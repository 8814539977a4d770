"""Chooses the file set with which each member starts after a restore. Pure.

A restore stops all members at once, so it cannot try a file set on one of them first. The desired
file set may belong to a failed or paused change. So each member keeps the file set with which it
was last healthy: these have worked together, even during a CA rotation or a minor upgrade.
"""

from collections.abc import Mapping

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.members import Member
from etcd_cluster.etcd.versions import minor_version, version_numbers
from etcd_cluster.plan.questions import names_of
from etcd_cluster.state.accounts import tools_user
from etcd_cluster.state.desired import (
    Desired,
    DesiredMember,
    DesiredUser,
    FileSet,
    with_certificates,
)
from etcd_cluster.state.health import is_outdated
from etcd_cluster.state.last_change import is_crash_reverted
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.restores import LastGood


def with_healthy_file_sets(
    observation: Observation,
    desired: Desired,
    last_good: Mapping[str, LastGood],
    snapshot_minor: str,
) -> Desired:
    """Return `desired` with each member set to the file set with which it was last healthy.

    A file set is a member's etcd release, settings and certificates. A member keeps its desired
    file set if it already serves with it, if that reverts a crash, or if the last healthy one
    cannot work after the restore. In a revocation, it gets the desired certificates in any case.
    """
    is_reverted = is_crash_reverted(observation, desired)
    members = []
    for target in desired.members:
        host = observation[target.name]
        previous = last_good.get(target.name)
        if (
            previous
            and _can_work(previous, host, desired.member(target.name), snapshot_minor)
            and not _is_serving_desired(host, target)
            and not (host.current == host.last_good and is_reverted)
        ):
            file_set = previous.file_set
            if desired.revokes_clients:  # the previous certificates can trust a stolen key
                file_set = with_certificates(file_set, target.file_set)
            members.append(copy_with(target, file_set=file_set))
        else:
            members.append(target)
    restored = copy_with(desired, members=tuple(members))
    return _with_previous_tools(restored, last_good)


def _with_previous_tools(restored: Desired, last_good: Mapping[str, LastGood]) -> Desired:
    """Return `restored` with a full-access etcd user for each host whose etcdctl is not root.

    A restore can return a member to its last healthy certificates. If the etcdctl certificate among
    them does not identify as root, the scripts on that host need their own etcd user until the next
    `pulumi up` replaces the certificate.
    """
    if not restored.authentication:
        return restored
    tools = []
    for member in restored.members:
        previous = last_good.get(member.name)
        if previous and previous.file_set == member.file_set and not previous.has_root_tools:
            tools.append(DesiredUser(name=tools_user(member.name), has_all=True))
    return copy_with(restored, users=(*restored.users, *tools))


def not_as_configured(restored: Desired, desired: Desired) -> tuple[str, ...]:
    """Return the members that start with other files after a restore than `desired` specifies."""
    return names_of(
        member
        for member in restored.members
        if member.file_set != desired.target(member.name).file_set
    )


def can_read(file_set: FileSet, snapshot_minor: str) -> bool:
    """Return whether the etcd release in `file_set` is at least version `snapshot_minor`."""
    return version_numbers(minor_version(file_set.version)) >= version_numbers(snapshot_minor)


def _is_serving_desired(host: ObservedHost, target: DesiredMember) -> bool:
    """Return whether the member runs with its desired files, responds and has quorum."""
    return not is_outdated(host, target) and host.status is not None and host.has_quorum


def _can_work(previous: LastGood, host: ObservedHost, member: Member, snapshot_minor: str) -> bool:
    has_same_urls = all(
        url in previous.configuration for url in (member.peer_url, member.client_url)
    )
    has_expired = previous.expires <= host.clock
    return has_same_urls and can_read(previous.file_set, snapshot_minor) and not has_expired
