"""Builds the fix options for a permanently lost quorum. All of them lead to a restore. Pure."""

from collections.abc import Collection

from etcd_cluster.advice.actions import (
    UP,
    UP_WITHOUT_PREVIEW,
    ByHand,
    Command,
    Mount,
    ReplaceHosts,
    SwitchOff,
)
from etcd_cluster.advice.fixes import Action, Fix, FixOption, fix_option
from etcd_cluster.plan import refusals
from etcd_cluster.plan.questions import (
    can_repairs_bring_quorum,
    members_in_firewalls,
    members_with_data,
    names_of,
    quorum_of,
    read_only_members,
    repairable_voters,
    unwritable_members,
    voting_entries,
)
from etcd_cluster.plan.refusals import RECOVERY_PAGE, comma_list
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.causes import (
    damage_cause,
    read_only_cause,
    unstarted_voters_cause,
    was_removed,
)
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.member_fixes import add_again_action
from etcd_cluster.state.member_list import listed_entry
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.unreachable import (
    has_only_lost_hosts,
    replace_broken_fix,
    switch_off_actions,
)


def restore_options(observation: Observation, desired: Desired) -> Fix:
    """Return the fix options that restore a cluster after a permanent loss of quorum.

    Return () if the cluster has quorum or never existed, if an unreachable host is only slow or
    its etcd answers, or if a majority of the members still has its data and lacks only valid
    certificates or running VMs. A restore can lose data, so callers must list these options after
    the one that brings a majority back.
    """
    if not has_only_lost_hosts(observation):
        return ()
    has_existed = desired.known_cluster or observation.has_member_files
    if observation.has_quorum or not has_existed or can_vms_bring_quorum(observation, desired):
        return ()
    has_expired = any(host.expired for host in observation.hosts)
    if has_expired and can_repairs_bring_quorum(observation, desired):
        return ()
    first = (
        *_add_before_restore(observation, desired),
        *_repair_before_restore(observation, desired),
    )
    if len(read_only_members(observation)) == len(observation.hosts):  # none can take part
        create = ByHand(
            task="create_from_backup",
            text=f"create the cluster again from a backup ({RECOVERY_PAGE})",
        )
        return (
            *first,
            fix_option(
                *_switch_off(observation),
                create,
                when="all hosts are lost or reinstalled",
                loses_data=True,
            ),
        )
    if all(host.is_bare for host in observation.hosts):
        install = install_before_restore(
            observation, when="all data of the members is lost for good"
        )
        return (*first, install)
    return (
        *first,
        *_mount_before_restore(observation, desired),
        *_restore_previous_cluster(observation, desired),
        _restore_option(observation, desired),
        *restore_from_damaged(observation, desired),
        *_restore_from_removed(observation, desired),
    )


def options_for_failed_disks(observation: Observation, desired: Desired) -> Fix:
    """Return the options that give up the read-only hosts, on which no other fix works."""
    broken = read_only_members(observation)
    if not broken:
        return ()
    if observation.has_quorum or not observation.identities:
        return replace_broken_fix(desired, broken)
    return restore_options(observation, desired)


def can_vms_bring_quorum(observation: Observation, desired: Desired) -> bool:
    """Return whether a majority has its data, counting the data volumes of unreachable VMs."""
    intact = sum(bool(host.vm and host.vm.has_data) for host in observation.unreachable)
    return intact > 0 and intact + len(repairable_voters(observation)) >= quorum_of(
        len(desired.members)
    )


def _add_before_restore(observation: Observation, desired: Desired) -> Fix:
    """Return the option to re-add removed members, which may give quorum or have newer data."""
    removed = members_in_firewalls(observation) or set(names_of(desired.departed))
    removed.difference_update(desired.names)
    if not removed:
        return ()
    when = f"{' or '.join(sorted(removed))} still has its data"
    return (fix_option(add_again_action(removed, desired), UP, when=when),)


def _repair_before_restore(observation: Observation, desired: Desired) -> Fix:
    if can_repairs_bring_quorum(observation, desired):  # then the callers offer the repair
        return ()
    return read_only_options(observation)


def read_only_options(observation: Observation) -> Fix:
    """Return the options to repair read-only disks, which may hold the newest data."""
    causes = filter(None, map(read_only_cause, observation.hosts))
    return tuple(option for cause in causes for option in cause.fix)


def _mount_before_restore(observation: Observation, desired: Desired) -> Fix:
    """Return the option to mount unmounted data disks before a restore.

    Such a disk may hold the newest data, even if mounting it does not restore quorum.
    """
    unmounted = [host for host in observation.hosts if host.unmounted]
    if not unmounted or can_repairs_bring_quorum(observation, desired):
        return ()
    return (mount_option(unmounted, Command(arguments=("status",), stack=desired.stack)),)


def mount_option(unmounted: Collection[ObservedHost], then: Action) -> FixOption:
    """Return the fix option that mounts the data disks of these hosts, then does `then`."""
    mounts = [Mount(member=host.name, path=host.unmounted) for host in unmounted]
    names = comma_list(host.name for host in unmounted)
    return fix_option(*mounts, then, when=f"the disk of {names} still exists")


def _restore_option(observation: Observation, desired: Desired) -> FixOption:
    """Return the option to restore from the member with the newest data, or from a snapshot."""
    if newest := newest_member(observation):
        source = newest
        outcome = f"The cluster then continues with the data of {newest}."
        if observation[newest].status:
            outcome += f" Do not restart etcd on {newest} before that."
    else:
        source = "latest" if observation.backups else "FILE"
        outcome = "The cluster then continues from a snapshot."
    return fix_option(
        *_restore_actions(observation, desired, source),
        when=f"it is impossible to bring {_majority_text(desired)} back",
        note=f"{outcome} The command shows what will be lost, and asks before it changes anything.",
        loses_data=True,
    )


def _restore_previous_cluster(observation: Observation, desired: Desired) -> Fix:
    """Return the option for a cluster that was still empty when its hosts last tried a backup."""
    if not observation.awaits_restore:
        return ()
    actions = _restore_actions(observation, desired, "latest")
    when = "you need the data of the previous cluster"
    return (fix_option(*actions, when=when, loses_data=True),)


def _restore_actions(observation: Observation, desired: Desired, source: str) -> list[Action]:
    """Return the actions that prepare the hosts, followed by `restore --from SOURCE`."""
    arguments = ("restore", "--from", source, *_lost_option(observation))
    unfenced = {*unwritable_members(observation)} & {*read_only_members(observation)}
    switch_off = [SwitchOff(members=tuple(sorted(unfenced)))] if unfenced else []
    restore = Command(arguments=arguments, stack=desired.stack)
    return [*switch_off, *_prepare_hosts(observation), restore]


def _majority_text(desired: Desired) -> str:
    size = len(desired.members)
    if size > 1:
        return f"a majority of the members ({quorum_of(size)} of {size})"
    return f"the data of {comma_list(desired.names)}"


def restore_from_damaged(observation: Observation, desired: Desired) -> Fix:
    """Return the fix that restores from a damaged database, or () if a member has intact data."""
    damaged = [
        name
        for name in members_with_data(observation)
        if _is_damaged(observation[name], observation)
    ]
    if newest_member(observation) or not damaged:
        return ()
    restore = fix_option(
        *_prepare_hosts(observation),
        *refusals.from_database(min(damaged), desired.stack, *_lost_option(observation)),
        when="there is no snapshot that is new enough",
        note="This works if only its log is damaged.",
        loses_data=True,
    )
    return (restore,)


def _restore_from_removed(observation: Observation, desired: Desired) -> Fix:
    """Return the last-resort option to restore from a removed member, if no other has data."""
    name = removed_member(observation)
    if newest_member(observation) or not name:
        return ()
    restore = fix_option(
        *_prepare_hosts(observation),
        Command(
            arguments=("restore", "--from", name, *_lost_option(observation)), stack=desired.stack
        ),
        when="there is no snapshot at all",
        note=f"{name} was removed from the cluster, and lacks all writes since then.",
        loses_data=True,
    )
    return (restore,)


def refuse_replacing_only_voter(
    observation: Observation, desired: Desired, name: str
) -> Refusal | None:
    """Return a refusal if `name` is the only voter and its data was deleted while etcd runs."""
    entry = listed_entry(observation, desired, name)
    is_alone = entry is not None and list(voting_entries(observation.member_list)) == [entry]
    if not is_alone or observation[name].data:
        return None

    def restore(source: str) -> Command:
        return Command(
            arguments=("restore", "--from", source, *_lost_option(observation)), stack=desired.stack
        )

    return refusals.refusal(
        f"the data of {name} is missing on its disk, and {name} is the only voting member. "
        "Do not stop etcd: only its process still has the data.",
        fix_option(
            restore(name), note="This saves the data of the process, and writes it to the disk."
        ),
        fix_option(
            restore("latest" if observation.backups else "FILE"), when="that fails", loses_data=True
        ),
    )


def refuse_unstarted_voters(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if quorum is impossible without voters that were added but never started."""
    cause = unstarted_voters_cause(observation)
    source = newest_member(observation)
    if not cause or not source or observation.unreachable:
        return None
    if can_repairs_bring_quorum(observation, desired):
        return None
    is_alone = members_in_firewalls(observation) == {source}  # then it has every committed write
    loss = "No acknowledged write is lost." if is_alone else "It asks before it changes anything."
    restore = fix_option(
        Command(arguments=("restore", "--from", source), stack=desired.stack),
        note=f"This continues with the data of {source}, and without that voter. {loss}",
        loses_data=not is_alone,
    )
    stated = [
        issue for issue in health_issues(observation, desired) if issue.message == cause.message
    ]
    return refusals.IssueRefusal(problem=cause.message, fix=(restore,), stated=tuple(stated))


def install_before_restore(observation: Observation, when: str = "") -> FixOption:
    """Return the fix option that installs etcd for a restore when no host has it."""
    actions = list(_switch_off(observation))
    if observation.unreachable:
        actions.append(ReplaceHosts(members=tuple(sorted(observation.why_unreachable))))
    actions.append(UP_WITHOUT_PREVIEW)
    note = (
        "It installs etcd, starts no member, "
        "and stops with a refusal that shows the command for the restore."
    )
    return fix_option(*actions, when=when, note=note)


def newest_member(observation: Observation) -> str:
    """Return the member with the newest readable data, or "" if no member has readable data.

    Members that do not respond rank last. Members that were removed from the cluster are ignored.
    """
    applied = {}
    for host in _hosts_with_readable_data(observation):
        if not was_removed(host, observation):
            applied[host.name] = host.status.applied if host.status else 0
    return max(applied, key=lambda name: applied[name], default="")


def removed_member(observation: Observation) -> str:
    """Return the name of a removed member whose host still has its stale data, or ""."""
    hosts = _hosts_with_readable_data(observation)
    return next((host.name for host in hosts if was_removed(host, observation)), "")


def _hosts_with_readable_data(observation: Observation) -> list[ObservedHost]:
    hosts = [observation[name] for name in sorted(members_with_data(observation))]
    return [host for host in hosts if not host.unmounted and not _is_damaged(host, observation)]


def _is_damaged(host: ObservedHost, observation: Observation) -> bool:
    """Return whether etcd cannot open the host's data, although its files may still be readable."""
    return bool(damage_cause(host, observation) or read_only_cause(host))


def _switch_off(observation: Observation) -> tuple[Action, ...]:
    return switch_off_actions(observation, observation.why_unreachable)


def _prepare_hosts(observation: Observation) -> list[Action]:
    """Return the steps before a restore: switch off lost hosts, and replace missing disks."""
    mounts = [
        Mount(member=host.name, path=host.unmounted, empty=True)
        for host in observation.hosts
        if host.unmounted and host.name not in read_only_members(observation)  # those are lost
    ]
    return [*_switch_off(observation), *mounts]


def _lost_option(observation: Observation) -> tuple[str, ...]:
    lost = sorted((*observation.why_unreachable, *read_only_members(observation)))
    return ("--lost", ",".join(lost)) if lost else ()
