"""Builds the refusals of an adoption. All are checked before the first member stops. Pure."""

from collections.abc import Iterable, Mapping

from etcd_cluster.advice.actions import (
    AGAIN,
    UP,
    UP_WITHOUT_PREVIEW,
    Again,
    ByHand,
    ChangeRelease,
    Pulumi,
    RemoveKey,
    RemoveMembers,
    SetKey,
    SwitchOff,
)
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.names import group_by_text
from etcd_cluster.etcd.versions import Version
from etcd_cluster.plan.adoption import look
from etcd_cluster.plan.adoption.accounts import refuse_former_accounts
from etcd_cluster.plan.adoption.obstacles import find_obstacles
from etcd_cluster.plan.adoption.proposal import configuration_lines, members_lines
from etcd_cluster.plan.refusals import IssueRefusal, comma_list, foreign_etcd, refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.adoption.former_etcd import ADOPTED, FormerEtcd
from etcd_cluster.state.adoption.stages import (
    former_etcds,
    members_to_take_over,
    own_takeover,
    unfinished_takeover,
)
from etcd_cluster.state.adoption.urls import leads_to, split_urls
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.member_list import listed_entry
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.unreachable import bring_back_option

PAGE = manual_page("adoption")
BY_RESTORE = fix_option(
    ByHand(task="create_other_stack", text="create another stack without `adopt`"),
    UP,
    when="that is not possible",
    note=f"Restore a snapshot in its cluster ({manual_page('recovery')}). "
    "Stop all former members before clients use the new ones.",
    loses_data=True,
)
WRONG_HOSTS = fix_option(
    ByHand(task="correct_addresses", text="correct the addresses in the configuration"),
    UP,
    when="these are the wrong hosts",
)
OTHER_MEMBERS = fix_option(
    ByHand(task="write_members", text="write all its members into the configuration"),
    UP,
    when="the cluster still runs on other hosts",
)
ONLY_TAKEN_OVER = (
    "members still use the certificates of the adopted cluster, "
    "and only the hosts that were taken over have such a certificate"
)
OWN_CERTIFICATES = (
    SetKey(key=("adopted_certificates",), value="replace"),
    SetKey(key=("certificates", "authority", "revoke_former"), value="now"),
)
ONLY_NEW_FILES = "Then members refuse every client that does not have its new files."
Formers = Mapping[str, FormerEtcd]


def refuse_other_etcd(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if hosts run an etcd that no stack manages, with advice on adopting it."""
    formers = {
        name: former
        for name, former in former_etcds(observation).items()
        if observation[name].has_other_etcd
    }
    if not formers:
        starting = [host.name for host in observation.hosts if host.has_other_etcd]
        return foreign_etcd(starting) if starting else None
    problem = (
        f"etcd runs on {comma_list(formers)}, but this program did not start it. "
        f"These hosts are not changed.\n{look.describe_formers(formers)}\n"
    )
    stop = ByHand(
        task="stop_other_etcd",
        text="stop it, and make sure that nothing starts it again",
        members=tuple(formers),
    )
    others = (
        WRONG_HOSTS,
        fix_option(stop, AGAIN, when="you do not need that etcd", loses_data=True),
    )
    if desired.adopt and (desired.known_cluster or observation.identities):
        return refusal(problem, fix_option(UP, when="an adoption is not finished"), *others)
    if desired.known_cluster or observation.identities:
        return refusal(problem, *others)
    listing = [one for one in formers.values() if one.members and one.cluster_id]
    obstacles = refuse_obstacles(observation, desired, formers)
    if listing:
        lines = "\n".join(configuration_lines(listing, desired))
        problem += f"This configuration adopts the cluster while it runs ({PAGE}):\n{lines}\n"
    if obstacles:
        return refusal(f"{problem}But {obstacles.problem}", *obstacles.fix, *others)
    write = ByHand(task="write_adoption", text="write these lines into the configuration")
    return refusal(problem, fix_option(write, UP, when="you want to adopt that cluster"), *others)


def refuse_unfinished_takeover(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if the adoption of a member was interrupted and is not finished."""
    names = [host.name for host in observation.hosts if unfinished_takeover(host, desired)]
    if not names:
        return None
    return refusal(f"the takeover of {comma_list(names)} was interrupted.", fix_option(UP))


def refuse_adopted_by_other(
    observation: Observation, desired: Desired, foreign: tuple[str, ...]
) -> Refusal | None:
    """Return a refusal if another stack has adopted this stack's cluster on a `foreign` host."""
    is_adopted = any(ADOPTED in (observation[name].token or "") for name in foreign)
    if not is_adopted or desired.known_cluster not in observation.cluster_ids:
        return None
    retire = Pulumi(arguments=("stack", "rm", "--force"))
    return refusal(
        f"another stack has adopted the cluster {desired.known_cluster}, "
        f"so this stack does not change {comma_list(foreign)} any more.",
        fix_option(
            retire,
            when="the other stack runs the cluster",
            note="That deletes only the state. 'pulumi destroy' would delete its VMs.",
        ),
    )


def adoption_options(theirs: Observation, desired: Desired) -> Fix:
    """Return the fix option to adopt `theirs`, another stack's cluster, or () if impossible.

    That cluster must be healthy, and this stack must not have a cluster yet.
    """
    obstacle = (
        _refuse_begun_restore(theirs)
        or _refuse_two_minors({name: status.version for name, status in theirs.statuses.items()})
        or _refuse_unhealthy(theirs, desired)
    )
    if desired.known_cluster or obstacle or len(theirs.cluster_ids) != 1:
        return ()
    adopt = SetKey(key=("adopt",), value=theirs.cluster_ids[0])
    note = f"This stack then takes over the members while they run ({PAGE})."
    return (fix_option(adopt, UP, when="you have no copy", note=note),)


def takeover_refusals(observation: Observation, desired: Desired) -> list[Refusal]:
    """Return the refusals that prevent adopting the next member; empty if it can proceed."""
    formers = former_etcds(observation)
    first = (
        _refuse_pause(desired)
        or _refuse_begun_restore(observation)
        or _refuse_unreachable(observation, desired)
        or _refuse_nothing(observation, desired, formers)
        or _refuse_other_cluster(desired, formers)
    )
    if first:
        return [first]
    obstacles = refuse_obstacles(observation, desired, formers)
    if obstacles and not all(former.is_answering for former in formers.values()):
        return [obstacles]
    members = _refuse_stopped(observation, desired, formers) or _refuse_other_members(
        desired, formers
    )
    versions = {name: former.version for name, former in formers.items()}
    release = _refuse_two_minors(versions) or refuse_release(desired, formers)
    health = None if members else _refuse_unhealthy(observation, desired)
    accounts = refuse_former_accounts(observation, desired, formers)
    return list(filter(None, (obstacles, members, release, health, accounts)))


def _refuse_pause(desired: Desired) -> Refusal | None:
    if not desired.pause_after:
        return None
    note = "A member that is not healthy is given back, and that ends the run."
    return refusal(
        "a takeover cannot pause.", fix_option(RemoveKey(key=("pause_after",)), UP, note=note)
    )


def _refuse_begun_restore(observation: Observation) -> Refusal | None:
    names = [host.name for host in observation.hosts if host.has_begun_restore]
    if not names:
        return None
    end = ByHand(task="end_former_restore", text="finish or abort it with that stack")
    problem = f"another stack has started a restore on {comma_list(names)}."
    return refusal(problem, fix_option(end, AGAIN), BY_RESTORE)


def _refuse_unreachable(observation: Observation, desired: Desired) -> Refusal | None:
    if not observation.unreachable:
        return None
    names = tuple(observation.why_unreachable)
    return refusal(
        f"these hosts are unreachable: {observation.unreachable_text}. "
        "A member is taken over only while every host answers.",
        bring_back_option(observation, desired),
        *_options_without(observation, names, when="a host is lost"),
        *(() if observation.has_quorum else (OTHER_MEMBERS,)),
        BY_RESTORE,
    )


def _options_without(observation: Observation, names: tuple[str, ...], *, when: str) -> Fix:
    """Return the option to adopt the cluster without these members, if the rest has quorum."""
    if not any(host.has_quorum for host in observation.hosts if host.name not in names):
        return ()
    text = f"remove {comma_list(names)} from the cluster with 'etcdctl member remove'"
    remove = ByHand(task="remove_former_members", text=text, members=names)
    note = "Add members again after the phase 'sign'."
    return (fix_option(remove, RemoveMembers(members=names), UP, when=when, note=note),)


def _refuse_nothing(observation: Observation, desired: Desired, formers: Formers) -> Refusal | None:
    if formers or observation.identities:
        return None
    start = ByHand(task="start_former", text="start its members, or correct `ports`")
    return refusal(
        f"the cluster {desired.adopt} cannot be adopted, because no etcd listens on the port "
        f"{desired.peer_port} of {comma_list(desired.names)}.",
        WRONG_HOSTS,
        fix_option(start, UP, when="the cluster is on these hosts"),
        OTHER_MEMBERS,
        fix_option(RemoveKey(key=("adopt",)), UP, when="you need a new, empty cluster"),
    )


def _refuse_other_cluster(desired: Desired, formers: Formers) -> Refusal | None:
    others = {
        name: former
        for name, former in formers.items()
        if former.cluster_id not in {"", desired.adopt}
    }
    if not others:
        return None
    problem = (
        f"the configuration adopts the cluster {desired.adopt}, "
        f"but these hosts have another one:\n{look.describe_formers(others)}\n"
    )
    [cluster_id, *more] = {former.cluster_id for former in others.values()}
    if more or any(former.cluster_id == desired.adopt for former in formers.values()):
        return refusal(problem, WRONG_HOSTS)
    adopt = fix_option(SetKey(key=("adopt",), value=cluster_id), UP, when="you mean that cluster")
    return refusal(problem, WRONG_HOSTS, adopt)


def refuse_obstacles(
    observation: Observation, desired: Desired, formers: Formers
) -> Refusal | None:
    """Return a refusal if the setup of an etcd process in `formers` prevents its adoption."""
    obstacles = [
        (name, obstacle)
        for name, former in formers.items()
        for obstacle in find_obstacles(former, desired.member(name), observation[name].clock)
    ]
    if not obstacles:
        return None
    lines = group_by_text((name, obstacle.problem) for name, obstacle in obstacles)
    tasks = {obstacle.instruction: obstacle.task for _, obstacle in obstacles}
    actions = [ByHand(task=task, text=text) for text, task in tasks.items()]
    problem = "\n".join(["the cluster cannot be adopted as it runs:", *lines, ""])
    silent = tuple(name for name, one in obstacles if one.task == "repair_former")
    without = _options_without(observation, silent, when="it cannot be repaired") if silent else ()
    return refusal(problem, fix_option(*actions, AGAIN), *without, BY_RESTORE)


def _refuse_stopped(observation: Observation, desired: Desired, formers: Formers) -> Refusal | None:
    names = tuple(
        name for name in members_to_take_over(observation, desired) if name not in formers
    )
    if not names:
        return None
    if observation.member_list and not all(
        listed_entry(observation, desired, name) for name in names
    ):
        return None  # it is no member at all
    start = ByHand(task="start_former", text=f"start etcd on {comma_list(names)}", members=names)
    return refusal(
        f"etcd does not run on {comma_list(names)}. Only a healthy cluster is adopted.",
        fix_option(start, AGAIN),
        *_options_without(observation, names, when="it cannot start"),
        BY_RESTORE,
    )


def _refuse_other_members(desired: Desired, formers: Formers) -> Refusal | None:
    others = (one for one in formers.values() if not _has_configured_members(one, desired))
    former = next(others, None)
    if former is None:
        return None
    listed = "".join(
        f"  {name or 'not started'}: peers {peer_urls}, clients {client_urls or 'none'}\n"
        for name, peer_urls, client_urls in former.members
    )
    lines = "\n".join(members_lines(former, desired))
    write = ByHand(task="write_members", text="write these members into the configuration")
    update = ByHand(
        task="update_urls",
        text="give each member one peer URL with its address and the same port "
        "('etcdctl member update')",
    )
    return refusal(
        f"the members of the cluster are not those of the configuration:\n{listed}"
        f"The configuration needs their names, addresses and `ports`:\n{lines}\n",
        fix_option(write, UP, note="Change `members` after the adoption."),
        fix_option(update, AGAIN, when="a peer URL does not lead to that address on every host"),
    )


def _has_configured_members(former: FormerEtcd, desired: Desired) -> bool:
    if sorted(name for name, _, _ in former.members) != sorted(desired.names):
        return False
    return all(
        leads_to(former, url, desired.member(name).peer_url)
        for name, peer_urls, _ in former.members
        for url in split_urls(peer_urls)
    )


def _refuse_two_minors(versions: Mapping[str, str]) -> Refusal | None:
    """Return a refusal if adopting these members would need two minor versions of etcd."""
    if len(set(map(look.minor_for_takeover, versions.values()))) <= 1:
        return None
    running = "; ".join(group_by_text(versions.items()))
    finish = ByHand(
        task="finish_former_upgrade", text="finish the upgrade, with the tool that started it"
    )
    problem = f"the members run different minor versions of etcd ({running})."
    return refusal(problem, fix_option(finish, AGAIN), BY_RESTORE)


def refuse_release(desired: Desired, formers: Formers) -> Refusal | None:
    """Return a refusal if the desired etcd version cannot take over a member being adopted."""
    wanted = Version.parse(desired.version)
    for name, former in formers.items():
        running = Version.parse(former.version.partition("-")[0])
        minor = look.minor_for_takeover(former.version)
        runs = f"{name} runs etcd {running}"
        if running < Version(3, 4, 0):
            upgrade = ByHand(task="upgrade_former", text="upgrade the cluster to etcd 3.4")
            return refusal(
                f"{runs}, which is too old to adopt.", fix_option(upgrade, AGAIN), BY_RESTORE
            )
        if wanted.minor != minor or wanted < running:
            return refusal(
                f"{runs}, so it cannot be taken over with etcd {wanted}.",
                fix_option(
                    ChangeRelease(minor=minor), UP, note="Change the release after the adoption."
                ),
            )
    return None


def _refuse_unhealthy(observation: Observation, desired: Desired) -> Refusal | None:
    issues = health_issues(observation, desired)
    problems = [(issue.member, issue.message) for issue in issues]
    for name, status in observation.statuses.items():
        # The normal plan tolerates problems that it can repair, but a takeover repairs nothing.
        reported = [*status.errors, *(["a downgrade"] if status.downgrade else [])]
        if reported and all(issue.member != name for issue in issues):
            problems.append((name, f"etcd reports {'; '.join(reported)}"))
    if not problems:
        return None
    repair = ByHand(
        task="repair_former",
        text="repair the cluster until all members are healthy voters, and it has no alarm",
    )
    lines = ["only a healthy cluster is adopted:", *group_by_text(problems), ""]
    names = tuple(sorted({name for name, _ in problems}))
    without = _options_without(observation, names, when="a member cannot be repaired")
    fix = (fix_option(repair, AGAIN), *without, BY_RESTORE)
    return IssueRefusal(problem="\n".join(lines), fix=fix, stated=issues)


def refuse_new_host(observation: Observation, desired: Desired, name: str) -> Refusal | None:
    """Return a refusal if a member would join on a new host while adopted certificates are used.

    Only hosts that were taken over have the certificates from before the adoption.
    """
    if not desired.adopt or own_takeover(observation[name], desired):
        return None
    return no_former_certificates((name,))


def no_former_certificates(names: tuple[str, ...]) -> Refusal:
    """Return the refusal for members that cannot join until adopted certificates are replaced."""
    later = f"Then replace the certificates ({PAGE}). Members can join after the phase 'sign'."
    return refusal(
        f"{comma_list(names)} cannot join: {ONLY_TAKEN_OVER}.",
        fix_option(RemoveMembers(members=names), UP, when="the others have quorum", note=later),
        fix_option(*OWN_CERTIFICATES, UP, when="that cannot wait", note=ONLY_NEW_FILES),
    )


def refuse_restore_on_new_hosts(
    observation: Observation, desired: Desired, names: Iterable[str]
) -> Refusal | None:
    """Return a refusal if a host to restore lacks the pre-adoption certificates still in use."""
    new = tuple(
        name for name in names if desired.adopt and not own_takeover(observation[name], desired)
    )
    if not new:
        return None
    lost = Again(add=("--lost", ",".join(new)))
    without = fix_option(SwitchOff(members=new), lost, when="clients do not have their new files")
    fix_options = (without,) if len(new) < len(desired.members) else ()
    with_own = fix_option(*OWN_CERTIFICATES, UP_WITHOUT_PREVIEW, AGAIN, note=ONLY_NEW_FILES)
    return refusal(f"{comma_list(new)} cannot start: {ONLY_TAKEN_OVER}.", *fix_options, with_own)
