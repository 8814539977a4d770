"""Builds the planner's refusals. Each states the problem, the affected members and the fix."""

from collections.abc import Collection, Iterable, Mapping
from urllib.parse import urlsplit

from pydantic import Field

from etcd_cluster.advice.actions import (
    AGAIN,
    DESTROY,
    UP,
    ByHand,
    ChangeRelease,
    Command,
    CopyFile,
    MoveAway,
    OnHost,
    RaiseKey,
    RemoveMembers,
    RevertKeys,
    SetKey,
    SwitchOff,
)
from etcd_cluster.advice.fixes import Action, Fix, FixOption, fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import manual_page, pulumi_line, quoted_pulumi
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.config.namespace import Place
from etcd_cluster.etcd import paths
from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import repair_action
from etcd_cluster.state.mixups import mixup_fix
from etcd_cluster.state.observed import Observation, ObservedHost, Unreachable
from etcd_cluster.state.space import roomy_size_text

DATA = f"{paths.DATA}/member"
IDENTITY = str(paths.IDENTITY)
INITIAL = str(paths.INITIAL)
RESTORE = f"{paths.ROOT}/restore"
HOST_SNAPSHOT = "/root/etcd.db"
LOCAL_SNAPSHOT = "./etcd.db"  # its copy on this machine

RECOVERY_PAGE = manual_page("recovery")

FOREIGN = "belongs to a cluster that another stack bootstrapped, so this host is not changed"
PREVIOUS_MEMBERS = RevertKeys(keys=(("members",),))
# Do this before the cluster stops: with a different password, the next run cannot use the backup
# store and starts no member.
KEEP_PASSWORD = ByHand(
    task="set_backup_password",
    text="set backup.password to the password on the recovery page of that stack",
)
JOINS_EMPTY = "The member joins without data."


class IssueRefusal(Refusal):
    """A refusal whose problem already states these health issues, so `status` omits them."""

    stated: tuple[HealthIssue, ...] = Field(exclude=True)


def comma_list(names: Iterable[str]) -> str:
    """Return the names, sorted and separated by commas."""
    return ", ".join(sorted(names))


def refusal(
    problem: str, *fix: FixOption, issues: Iterable[HealthIssue] = (), retryable: bool = False
) -> Refusal:
    """Build a refusal from a problem and its fix options, best option first."""
    return Refusal(problem=problem, fix=fix, issues=tuple(issues), retryable=retryable)


def after_repair(
    problem: str, issues: Iterable[HealthIssue], *others: FixOption, retryable: bool = False
) -> Refusal:
    """Build a refusal whose first fix option is to repair these health issues and retry."""
    issues = tuple(issues)
    return refusal(
        problem,
        fix_option(repair_action(issues), AGAIN),
        *others,
        issues=issues,
        retryable=retryable,
    )


def _disable_etcd(names: Iterable[str]) -> OnHost:
    return OnHost(members=tuple(sorted(names)), command="systemctl disable --now etcd")


def set_aside(names: Iterable[str], *paths: str) -> tuple[Action, ...]:
    """Return the actions that stop and disable etcd on these hosts and move `paths` aside."""
    members = tuple(sorted(names))
    return _disable_etcd(members), MoveAway(members=members, paths=paths)


def _correct_addresses_option() -> FixOption:
    correct = ByHand(task="correct_addresses", text="correct the addresses in the configuration")
    return fix_option(correct, UP, when="these are the wrong hosts")


def nothing_to_plan_from(unchecked: Iterable[str]) -> Refusal:
    """Return the refusal to plan without any host: none was checked, or none is configured."""
    if names := comma_list(unchecked):
        return refusal(
            f"no plan, because the hosts of these members were not checked: {names}.",
            fix_option(AGAIN),
        )
    add = ByHand(task="add_members", text="add members to the configuration")
    return refusal("no plan, because the configuration has no members.", fix_option(add, UP))


def cluster_lost(known_cluster: str, names: Iterable[str], restore: Fix) -> Refusal:
    """Return the refusal for a stack in which no configured host belongs to `known_cluster`."""
    return refusal(
        f"none of the configured members ({comma_list(names)}) "
        f"belongs to this stack's cluster, {known_cluster}. "
        "No new, empty cluster is bootstrapped instead.",
        _correct_addresses_option(),
        *restore,
        fix_option(DESTROY, UP, when="you need a new, empty cluster", loses_data=True),
    )


def other_cluster(cluster_id: str, known_cluster: str) -> Refusal:
    """Return the refusal for hosts with an unexpected cluster ID, as after a manual restore."""
    return refusal(
        f"the cluster of this stack is {known_cluster}, "
        f"but the hosts belong to another cluster, {cluster_id}.",
        _correct_addresses_option(),
        fix_option(
            SetKey(key=("restored_cluster",), value=cluster_id),
            UP,
            when="you restored the cluster from a snapshot",
        ),
    )


def unreachable_before_bootstrap(observation: Observation, fix: Fix) -> Refusal:
    """Refuse a bootstrap because an unreachable host may hold the data of a cluster."""
    return refusal(
        f"{observation.unreachable_problem}: {observation.unreachable_text}. "
        "A new cluster is bootstrapped only when every host answers, "
        "because an unreachable host may hold data.",
        *fix,
    )


def foreign_etcd(names: Iterable[str]) -> Refusal:
    """Return the refusal for hosts that run an etcd that this program did not start."""
    members = tuple(sorted(names))
    return refusal(
        f"etcd runs on {comma_list(members)}, but this program did not start it.",
        fix_option(_disable_etcd(members), AGAIN, when="you do not need that etcd"),
    )


def foreign_cluster(
    names: Iterable[str], take_over: Fix, left_out: tuple[str, ...], adopt: Fix = ()
) -> Refusal:
    """Return the refusal for hosts in a cluster that another stack bootstrapped.

    `left_out` lists the members of that cluster that are not in the configuration.
    """
    text = with_commands(
        "in the project directory, run", pulumi_line("stack", "import", "--file", "COPY")
    )
    import_copy = ByHand(task="import_state", text=text)
    destroy = ByHand(task="destroy_other_stack", text="destroy its stack")
    return refusal(
        "these hosts belong to a cluster that another stack bootstrapped: "
        f"{comma_list(names)}. They are not changed.",
        _correct_addresses_option(),
        fix_option(
            destroy, AGAIN, when="the other cluster is not needed any more", loses_data=True
        ),
        fix_option(import_copy, UP, when="the state of that stack is lost and you have a copy"),
        *adopt,
        *_options_without_copy(take_over, left_out),
    )


def _options_without_copy(take_over: Fix, left_out: tuple[str, ...]) -> Fix:
    """Return the fix options for another stack's cluster if no copy of that stack's state exists.

    `take_over` holds the options that move the cluster to this stack. `left_out` lists members of
    that cluster that this stack's configuration lacks. If there are any, the first option is to add
    them, and the `take_over` options start by switching them off.
    """
    if not left_out:
        return _with_condition("you have no copy", take_over)
    names = comma_list(left_out)
    add = ByHand(
        task="add_former_members", text=f"add {names} to the configuration", members=left_out
    )
    note = (
        "A member of that cluster that is not in the configuration can have newer data, "
        "and can keep running as a second cluster."
    )
    switch_off = SwitchOff(members=left_out)
    without_them = tuple(
        copy_with(option, actions=(switch_off, *option.actions)) for option in take_over
    )
    return (
        fix_option(add, UP, when="you have no copy", note=note),
        *_with_condition(f"you have no copy and cannot add {names}", without_them),
    )


def _with_condition(condition: str, fix: Fix) -> Fix:
    fix_options = []
    for option in fix:
        when = f"{condition} and {option.when}" if option.when else condition
        fix_options.append(copy_with(option, when=when))
    return tuple(fix_options)


def into_new_stack(theirs: Observation, source: ObservedHost | None, stack: str) -> FixOption:
    """Return the fix option that replaces another stack's cluster, using the data of `source`."""
    save, restore = _save_and_restore(source, stack) if source else ((), ())
    if theirs.backups is not None:
        save = (KEEP_PASSWORD, *save)
    paths = [IDENTITY, INITIAL, DATA]
    if any(host.has_begun_restore for host in theirs.hosts):
        paths.append(RESTORE)  # only the other stack could finish or abort it
    return fix_option(
        *save,
        *set_aside(theirs.reached, *paths),
        UP,
        *restore,
        note="The new cluster has other certificates: "
        "give every client its new files from .clients/.",
        loses_data=True,
    )


def into_new_bootstrap(holders: Iterable[str], source: ObservedHost, stack: str) -> FixOption:
    """Return the fix option that bootstraps again and restores the data of `source`."""
    save, restore = _save_and_restore(source, stack)
    return fix_option(*save, *set_aside(holders, DATA), UP, *restore, loses_data=True)


def _save_and_restore(
    source: ObservedHost, stack: str
) -> tuple[tuple[Action, ...], tuple[Action, ...]]:
    """Return the actions that save this member's data, and the actions that restore it."""
    if not source.status:
        copy, restore = from_database(source.name, stack)
        return (OnHost(members=(source.name,), command="systemctl stop etcd"), copy), (restore,)
    save = (
        ByHand(task="stop_clients", text="stop all clients of the cluster"),
        OnHost(members=(source.name,), command=f"{paths.CHECK}/snapshot {HOST_SNAPSHOT}"),
        CopyFile(member=source.name, path=HOST_SNAPSHOT, to=LOCAL_SNAPSHOT),
    )
    return save, (Command(arguments=("restore", "--from", LOCAL_SNAPSHOT), stack=stack),)


def from_database(name: str, stack: str, *options: str) -> tuple[CopyFile, Command]:
    """Return the actions that copy and restore a member's database file, without a snapshot.

    The most recent writes may be missing.
    """
    restore = Command(
        arguments=("restore", "--from", LOCAL_SNAPSHOT, "--no-checksum", *options), stack=stack
    )
    return CopyFile(member=name, path=f"{DATA}/snap/db", to=LOCAL_SNAPSHOT), restore


def foreign_data(names: Iterable[str]) -> Refusal:
    """Return the refusal for data directories that this program did not create."""
    members = tuple(sorted(names))
    return refusal(
        f"{DATA} on {comma_list(members)} was not created by this program.",
        fix_option(
            MoveAway(members=members, paths=(DATA,), all_exist=True),
            AGAIN,
            when="you do not need this data",
        ),
    )


def bootstrap_interrupted(holders: Iterable[str], others: Iterable[str], keep_data: Fix) -> Refusal:
    """Return the refusal for an unfinished bootstrap whose settings differ between the hosts."""
    return refusal(
        "the bootstrap of this cluster was interrupted: "
        f"there is data from it on {comma_list(holders)}, "
        f"but no settings from the same bootstrap on {comma_list(others)} "
        "(was a host rebuilt in between?). "
        "No member was recorded as healthy yet.",
        *_with_condition("clients have written to this cluster", keep_data),
        _start_over_option(holders),
    )


def data_lost_during_bootstrap(
    holders: Iterable[str], lost: Iterable[str], keep_data: Fix
) -> Refusal:
    """Return the refusal for members that lost their data before the bootstrap finished.

    `holders` still have data, and `lost` do not. A lost member can be replaced only after the hosts
    have recorded the cluster's IDs, which happens only once the new cluster is healthy.
    """
    return refusal(
        "the bootstrap of this cluster was interrupted, "
        f"and the data of {comma_list(lost)} was lost since then. "
        "No member was recorded as healthy yet.",
        *_with_condition("clients have written to this cluster", keep_data),
        _start_over_option(holders),
    )


def members_changed_during_bootstrap(
    holders: Iterable[str], begun: str, configured: str
) -> Refusal:
    """Return the refusal for a change of members before the bootstrap finished."""
    return refusal(
        f"the bootstrap of this cluster started with the members {begun}, "
        f"but the configuration now has {configured}. "
        "No member was recorded as healthy yet.",
        fix_option(PREVIOUS_MEMBERS, UP, note="This finishes the bootstrap."),
        _start_over_option(holders),
    )


def release_changed_during_bootstrap(holders: Iterable[str], begun: str, wanted: str) -> Refusal:
    """Return the refusal for a change of minor version before the bootstrap finished."""
    note = f"This finishes the bootstrap. Change to {wanted} after that."
    return refusal(
        f"the bootstrap of this cluster started with etcd {begun}, "
        f"but the configuration now has {wanted}. "
        "No member was recorded as healthy yet.",
        fix_option(ChangeRelease(minor=minor_version(begun), version=begun), UP, note=note),
        _start_over_option(holders),
    )


def _start_over_option(holders: Iterable[str]) -> FixOption:
    return fix_option(
        *set_aside(holders, DATA),
        AGAIN,
        when="you do not need the data",
        note="This starts a new bootstrap.",
        loses_data=True,
    )


def two_clusters(memberships: Iterable[str], others: Iterable[str]) -> Refusal:
    """Return the refusal for hosts in several clusters; `others` are those in the wrong one."""
    finish = ByHand(
        task="finish_restore_by_hand", text=f"restore and start all members ({RECOVERY_PAGE})"
    )
    return refusal(
        f"the hosts belong to more than one cluster: {'; '.join(memberships)}.",
        fix_option(finish, UP, when="you are restoring the cluster from a snapshot by hand"),
        fix_option(
            RemoveMembers(members=tuple(sorted(others))), UP, when="these are the wrong hosts"
        ),
    )


def other_bootstrap(names: Iterable[str]) -> Refusal:
    """Return the refusal for hosts whose data has a different bootstrap token than the cluster."""
    return refusal(
        f"the data on {comma_list(names)} is from another bootstrap than the rest of the cluster.",
        fix_option(
            *set_aside(names, DATA, IDENTITY),
            AGAIN,
            when="you do not need this data",
            note=JOINS_EMPTY,
        ),
    )


def data_from_before_restore(names: Iterable[str]) -> Refusal:
    """Return the refusal for hosts that were lost during a restore and returned with old data."""
    return refusal(
        f"the data on {comma_list(names)} is from before the restore of this cluster, "
        "so it cannot be used any more.",
        fix_option(*set_aside(names, DATA, IDENTITY), AGAIN, note=JOINS_EMPTY),
    )


def renamed_members(pairs: Iterable[str]) -> Refusal:
    """Return the refusal for members whose configured name differs from their name in etcd."""
    return refusal(
        f"members have other names in the configuration than in the cluster: {comma_list(pairs)}.",
        fix_option(
            PREVIOUS_MEMBERS,
            UP,
            note="To rename a member, "
            f"remove it from the configuration and run {quoted_pulumi('up')}, "
            f"then add its host with the new name and run {quoted_pulumi('up')} again. "
            "In between, an even number of members needs even_size in the list `allow`.",
        ),
    )


def copy_of_member(name: str, original: str) -> Refusal:
    """Return the refusal for a host whose disk is a clone of the member `original`."""
    return refusal(
        f"{name}'s disk is a clone of {original}'s, including its data and member identity.",
        fix_option(*set_aside([name], DATA, IDENTITY, INITIAL), AGAIN, note=JOINS_EMPTY),
    )


def mixed_up_hosts(hosts: Collection[Unreachable]) -> Refusal | None:
    """Return the refusal for `hosts` whose SSH settings reach another member; None if empty."""
    if not hosts:
        return None
    reasons = ", and ".join(host.reason for host in hosts)
    return refusal(f"{reasons}.", *mixup_fix(host.name for host in hosts))


def moved_members(listed_urls: Mapping[str, str], desired: Desired) -> Refusal:
    """Return the refusal for members whose address or peer port was edited."""
    urls = "; ".join(f"{name} at {url}" for name, url in sorted(listed_urls.items()))
    values: dict[Place, str] = {}
    for name, url in sorted(listed_urls.items()):
        if urlsplit(url).hostname != desired.member(name).address:
            values["members", name, "address"] = str(urlsplit(url).hostname)
        if urlsplit(url).port != desired.peer_port:
            values["ports", "peer"] = str(urlsplit(url).port)
    return refusal(
        f"the cluster has {urls}, but the configuration has another address or ports.peer.",
        fix_option(
            *(SetKey(key=key, value=value) for key, value in values.items()),
            UP,
            note="To change the address of a member, "
            f"remove the member from the configuration and run {quoted_pulumi('up')}, "
            f"then add it with the new address and run {quoted_pulumi('up')} again. "
            "The peer port of a cluster cannot change.",
        ),
    )


def unreachable_host(observation: Observation, fix: Fix, issues: Iterable[HealthIssue]) -> Refusal:
    """Return the refusal for unreachable hosts of an existing cluster."""
    state = "The cluster does not answer"
    if observation.has_quorum or observation.unread_voters:
        state = "The cluster has quorum"
    elif not observation.hosts or any(host.may_be_running for host in observation.unreachable):
        state = "The cluster may still serve its clients"
    return refusal(
        f"{observation.unreachable_problem}: {observation.unreachable_text}. {state}.",
        *fix,
        issues=issues,
    )


def raise_quota_action(size: int) -> RaiseKey:
    """Return the configuration edit that raises the quota well above this size in bytes."""
    return RaiseKey(key=("settings", "quota"), value=roomy_size_text(size))


def lasting_alarms(alarms: Iterable[str], stack: str, size: int, *, is_corrupt: bool) -> Refusal:
    """Return the refusal for an etcd alarm: CORRUPT if `is_corrupt`, otherwise NOSPACE.

    `size` is that of the database, or the quota if that is larger.
    """
    reported = "; ".join(alarms)
    if is_corrupt:
        text = (
            with_commands("on a member, compare the hashes", "etcdctl endpoint hashkv --cluster")
            + with_commands("On the member whose hash differs, run as root", "systemctl stop etcd")
            + with_commands("On another member, run", "etcdctl alarm disarm")
            + "Then add 1 to `rebuild` of the member that you stopped"
        )
        replace = ByHand(task="rebuild_corrupt_member", text=text)
        return refusal(
            f"etcd reports an alarm: {reported}. The data of the members differs.",
            fix_option(replace, UP),
        )
    return refusal(
        f"etcd reports an alarm: {reported}. "
        "The database has reached its quota, and accepts no writes.",
        fix_option(raise_quota_action(size), UP),
        fix_option(
            Command(arguments=("free-space",), stack=stack),
            when="the database must become smaller instead",
        ),
    )


def no_quorum(size: int, issues: tuple[HealthIssue, ...], restore: Fix) -> Refusal:
    """Return the refusal for a cluster with too few healthy members for any change."""
    return after_repair(
        f"only {size - len(issues)} of {size} members are healthy, "
        "which is less than a quorum, so nothing is changed.",
        issues,
        *restore,
    )


def release_change(wanted: str, problem: str, *fix: FixOption) -> Refusal:
    """Return a refusal to upgrade or downgrade to the etcd version `wanted`."""
    return refusal(f"the members cannot change to etcd {wanted}: {problem}", *fix)


def needs_repair(issues: Iterable[HealthIssue], restore: Fix = ()) -> Refusal:
    """Return the refusal for members that cannot start, so that waiting would not help."""
    issues = tuple(issues)
    if not any(issue.fix for issue in issues) and restore:
        problem = "; ".join(issue.headline for issue in issues)
        return IssueRefusal(problem=problem, fix=restore, stated=issues)
    if len(issues) == 1:
        return IssueRefusal(
            problem=issues[0].headline, fix=(*issues[0].fix, *restore), stated=issues
        )
    return after_repair("these members cannot start:", issues, *restore)
