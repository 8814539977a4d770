"""The command that helps if a majority of the members is lost for good. Pure."""

from collections.abc import Collection

from etcd_cluster.operations.plan import refusals
from etcd_cluster.operations.plan.refusals import FORMER_MEMBERS, RECOVERY_PAGE, comma_list
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.causes import damage_cause
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import (
    AGAIN,
    UP,
    BringBack,
    ByHand,
    Command,
    Fix,
    Mount,
    Pulumi,
    ReplaceHosts,
    Way,
    way,
)
from etcd_cluster.operations.state.health import HealthIssue, health_issues, is_down, repair_action
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.unreachable import unreachable_fix


def restore_ways(seen: Observation, desired: Desired) -> Fix:
    """The way that restores the cluster; none if the cluster has quorum or never existed.

    It always comes after the way that brings a majority of the members back: only that one loses nothing.
    """
    alive = desired.known_cluster or any(host.has_member_files for host in seen.hosts)
    if seen.entries is not None or not alive:
        return ()
    if not seen.hosts:
        create = ByHand(
            task="create_from_backup",
            words=f"create the cluster again from a backup ({RECOVERY_PAGE})",
        )
        return (
            way(
                FORMER_MEMBERS, UP, when="you have just removed members that still have their data"
            ),
            way(create, when="all hosts are lost for good", loses_data=True),
        )
    if all(host.is_bare for host in seen.hosts):
        return (install_before_restore(seen, when="all data of the members are lost for good"),)
    newest = newest_member(seen)
    source = newest or ("latest" if seen.backups else "FILE")
    size = len(desired.members)
    majority = (
        f"a majority of the members ({size // 2 + 1} of {size})"
        if size > 1
        else f"the data of {comma_list(target.name for target in desired.members)}"
    )
    data = f"with the data of {newest}" if newest else "from a snapshot"
    keep = (
        f" Do not restart etcd on {newest} before that." if newest and seen[newest].status else ""
    )
    restore = way(
        *_empty_disks(seen),
        Command(arguments=("restore", "--from", source, *_lost(seen)), stack=desired.stack),
        when=f"it is impossible to bring {majority} back",
        note=f"The cluster then continues {data}.{keep} The command shows what will be lost, and asks before it "
        "changes anything.",
        loses_data=True,
    )
    return restore, *restore_from_damaged(seen, desired)


def restore_from_damaged(seen: Observation, desired: Desired) -> Fix:
    """The way that restores the database of a damaged member; none if another member has data."""
    damaged = sorted(host.name for host in seen.hosts if host.data and damage_cause(host, seen))
    if newest_member(seen) or not damaged:
        return ()
    copy, command = refusals.from_database(damaged[0], desired.stack, *_lost(seen))
    note = "This works if only its log is damaged."
    when = "there is no snapshot that is new enough"
    return (way(*_empty_disks(seen), copy, command, when=when, note=note, loses_data=True),)


def _empty_disks(seen: Observation) -> list[Mount]:
    return [
        Mount(member=host.name, path=host.unmounted, empty=True)
        for host in seen.hosts
        if host.unmounted
    ]


def _lost(seen: Observation) -> tuple[str, ...]:
    return ("--lost", ",".join(sorted(seen.why_unreachable))) if seen.unreachable else ()


def newest_member(seen: Observation) -> str:
    """The member with the newest data, as far as members answer; empty if no host has data that etcd can read."""
    readable = [
        host
        for host in seen.hosts
        if host.data and not host.unmounted and not damage_cause(host, seen)
    ]
    applied = {host.name: host.status.applied if host.status else 0 for host in readable}
    return max(sorted(applied), key=lambda name: applied[name], default="")


def install_before_restore(seen: Observation, when: str = "") -> Way:
    """The way to a restore if no host has etcd. A preview would end the run before it installs anything."""
    replace = (
        [ReplaceHosts(members=tuple(sorted(seen.why_unreachable)))] if seen.unreachable else []
    )
    return way(
        *replace,
        Pulumi(arguments=("up", "--skip-preview")),
        when=when,
        note="It installs etcd, starts no member, and ends with a refusal that has the command for the restore.",
    )


def refuse_unreachable(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if the host of a member of an existing cluster is unreachable."""
    if not seen.unreachable:
        return None
    fix = ways_while_unreachable(seen, desired, seen.why_unreachable)
    issues = issues_blocking_quorum(seen, desired)
    return refusals.unreachable_host(
        seen.unreachable_text, fix, issues, quorum=seen.entries is not None
    )


def refuse_minority(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if the cluster has no quorum, and cannot get it without members that are not configured any more.

    Without quorum, only the firewalls tell who the members are. They can be outdated, so other causes come first.
    """
    if seen.entries is not None or any(map(is_down, seen.hosts)):
        return None
    members = {name for host in seen.hosts if host.identity for name in host.peers}
    removed = members - {target.name for target in desired.members}
    if not removed or 2 * len(removed) < len(members):
        return None
    return refusals.refusal(
        f"the cluster has no quorum without {comma_list(removed)}, which the configuration does not have any more. "
        "Without quorum it cannot remove a member.",
        way(BringBack(members=tuple(sorted(removed))), FORMER_MEMBERS, UP),
        *restore_ways(seen, desired),
    )


def ways_while_unreachable(seen: Observation, desired: Desired, names: Collection[str]) -> Fix:
    """All ways out while these hosts are unreachable. A restore is the last one."""
    issues = issues_blocking_quorum(seen, desired)
    others = (
        [way(repair_action(issues), AGAIN, when="the cluster must work before that")]
        if issues
        else []
    )
    return (*unreachable_fix(seen, desired, names), *others, *restore_ways(seen, desired))


def issues_blocking_quorum(seen: Observation, desired: Desired) -> list[HealthIssue]:
    """The issues after whose repair the reachable members have quorum; none if there is quorum, or no such repair."""
    holders = {host.name for host in seen.hosts if host.identity and (host.data or host.unmounted)}
    holders -= {host.name for host in seen.hosts if damage_cause(host, seen)}
    if seen.entries is not None or 2 * len(holders) <= len(desired.members):
        return []
    issues = [
        issue for issue in health_issues(seen, desired) if issue.member in holders and issue.fix
    ]
    return [issue.without_journal() for issue in issues]
