"""Plans how a member joins or rejoins a running cluster. Pure."""

from collections.abc import Callable, Collection

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan import refusals
from etcd_cluster.plan.alarms import refuse_alarms
from etcd_cluster.plan.installation import refuse_missing_files
from etcd_cluster.plan.lost_quorum import refuse_replacing_only_voter, restore_options
from etcd_cluster.plan.members import membership_refusals
from etcd_cluster.plan.questions import quorum_of, unconfigured_votes, voting_entries
from etcd_cluster.plan.rollout.downgrade import steps_before_join
from etcd_cluster.plan.rollout.upgrade import refuse_other_minor
from etcd_cluster.plan.steps import (
    AddLearner,
    ArchiveData,
    CorrectPeerUrl,
    Plan,
    PromoteLearner,
    RecordNewMember,
    Refusal,
    RemoveMember,
    Start,
    StartLearner,
    Step,
    SwitchFileSet,
)
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.member_fixes import add_again_action
from etcd_cluster.state.member_list import (
    find_entry,
    has_lost_data,
    has_started_to_join,
    initial_members,
    is_entry_of,
    leaving_urls,
    listed_entry,
    matches_entry,
    other_peer_urls,
    with_other_members,
    without_members,
)
from etcd_cluster.state.observed import Entry, Observation, ObservedHost
from etcd_cluster.state.rebuilds import is_repaired_by_rebuild
from etcd_cluster.state.unreachable import unreachable_fix

REBUILT = "its `rebuild` has changed"
# An additional check, supplied by a feature, that can refuse the join of the named member.
JoinRule = Callable[[Observation, Desired, str], Refusal | None] | None


def plan_join(
    observation: Observation, desired: Desired, name: str, rule: JoinRule = None
) -> Plan | Refusal:
    """Plan to make `name` a voting member and record its member ID on its host, or refuse.

    The plan is empty if that is already done, or if no host has recorded a member ID yet, as in a
    new cluster. A failed member is removed before its replacement is added. Members join one at a
    time, and each step is planned only if the other members keep their quorum.
    """
    if not observation.identities:
        return ()
    if refusal := refuse_missing_files(observation, [name]):
        return refusal
    if not observation.has_quorum:
        return _plan_without_quorum(observation, desired, name)
    if name not in observation.reached:
        fix = unreachable_fix(observation, desired, [name])
        return membership_refusals.unreachable_newcomer(observation.unreachable_host(name), fix)
    entry = listed_entry(observation, desired, name)
    if (
        entry
        and _has_joined(observation[name], entry)
        and not is_repaired_by_rebuild(observation[name], desired)
    ):
        return ()
    return (
        plan_moved(observation, desired)
        or refuse_renamed(observation, desired)
        or refuse_replacing_only_voter(observation, desired, name)
        or _refuse_without_peers(observation, desired, name)
        or _refuse_foreign_data(observation, desired, name)
        or (rule and rule(observation, desired, name))
        or _refuse_minor_of_newcomer(observation, desired, name)
        or _wait_for_new_vms(observation, desired, name)
        or refuse_weak_join(observation, desired, name)
        or (
            *steps_before_join(observation),
            *_removal_steps(observation, desired),
            *_join_steps(observation, desired, name),
        )
    )


def _plan_without_quorum(observation: Observation, desired: Desired, name: str) -> Plan | Refusal:
    if name in observation.reached and observation[name].has_member_files:
        return ()
    issues = health_issues(observation, desired)
    return membership_refusals.joining_without_quorum(
        name, issues, restore_options(observation, desired)
    )


def _has_joined(host: ObservedHost, entry: Entry) -> bool:
    if entry.learner or not is_entry_of(entry, host.name):
        return False
    return matches_entry(host, entry) or _is_initial_member(host)


def _is_initial_member(host: ObservedHost) -> bool:
    """Return whether the host has data from the bootstrap, but has not recorded its member ID.

    Such a member need not join: a single step records the IDs of all initial members.
    """
    is_from_bootstrap = host.initial is not None and host.initial.state == "new"
    return host.data and host.identity is None and is_from_bootstrap


def plan_moved(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Plan the repair, or refuse, if a member's peer URL differs between etcd and `desired`.

    Otherwise, the member would be treated as new, and would lose data that the cluster needs. Its
    host has recorded the URL at which it listens, which shows the side that was changed.
    """
    listed_urls = other_peer_urls(observation, desired)
    edited = {}
    for name, url in listed_urls.items():
        original = find_entry(observation.member_list, url)
        if original and original.name != name and original.name in desired.names:
            return refusals.copy_of_member(name, original.name)
        initial = observation[name].initial
        recorded = {one: own for own, one in initial_members(initial).items()} if initial else {}
        if recorded.get(name) != desired.member(name).peer_url:
            edited[name] = recorded.get(name, url)
    if edited:
        return refusals.moved_members(edited, desired)
    return tuple(
        CorrectPeerUrl(members=(name,), reason=f"it is {url}") for name, url in listed_urls.items()
    )


def refuse_renamed(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if etcd and the configuration use different names for one peer URL.

    etcd identifies members by their peer URL.
    """
    configured_names = {member.peer_url: member.name for member in desired.voters}
    pairs = []
    for entry in observation.member_list:
        name = configured_names.get(entry.peer_url, entry.name)
        if not is_entry_of(entry, name):
            pairs.append(f"{entry.name} is {name} in the configuration")
    return refusals.renamed_members(pairs) if pairs else None


def _refuse_without_peers(observation: Observation, desired: Desired, name: str) -> Refusal | None:
    """Return a refusal if the member runs without its data, and all other voters were removed."""
    removed = [
        entry.name for entry in voting_entries(observation.member_list) if entry.name != name
    ]
    if observation[name].data or not removed or not set(removed).isdisjoint(desired.names):
        return None
    return membership_refusals.joining_without_peers(name, add_again_action(removed, desired))


def _refuse_foreign_data(observation: Observation, desired: Desired, name: str) -> Refusal | None:
    """Return a refusal if the host has data that this program did not create for this cluster."""
    host = observation[name]
    if host.token is None:
        # Data on a data volume is the member's own, from before its machine was recreated.
        is_foreign = host.data and not desired.target(name).data_volume
    else:
        tokens = {
            identity.token for other, identity in observation.identities.items() if other != name
        }
        is_foreign = host.has_member_files and bool(tokens) and host.token not in tokens
    return refusals.other_bootstrap([name]) if is_foreign else None


def _refuse_minor_of_newcomer(
    observation: Observation, desired: Desired, name: str
) -> Refusal | None:
    entry = listed_entry(observation, desired, name)
    if (
        entry
        and not entry.learner
        and not _why_join_begins_again(observation, desired, observation[name], entry)
    ):
        return None  # this voter has joined already, and only its record is missing
    return refuse_other_minor(observation, desired, name)


def _wait_for_new_vms(observation: Observation, desired: Desired, name: str) -> Refusal | None:
    """Return a retryable refusal if a new member needs voters whose VMs are not ready yet.

    Pulumi creates and installs those at the same time. A final refusal would end the run first.
    """
    voters = voting_entries(observation.member_list)
    not_ready = [host.name for host in observation.hosts if host.is_empty and host.missing]
    not_ready += [host.name for host in observation.unreachable if host.vm is None]
    awaited = {
        other
        for other in not_ready
        if desired.target(other).data_volume and listed_entry(observation, desired, other) in voters
    }
    is_enough = len(voters) - len(awaited) >= quorum_of(len(voters) + 1)
    if not awaited or is_enough or listed_entry(observation, desired, name):
        return None
    issues = [issue for issue in health_issues(observation, desired) if issue.member in awaited]
    return copy_with(membership_refusals.joining_a_weak_cluster(name, issues), retryable=True)


def refuse_weak_join(
    observation: Observation, desired: Desired, name: str, returning: Collection[str] = ()
) -> Refusal | None:
    """Return a refusal if the cluster could lose its quorum when the member `name` joins.

    As in etcd's own check, other members may be down if the healthy ones are a majority of the
    cluster including `name`. Requiring all to be healthy would keep several failed members from
    ever rejoining. The `returning` members, which the same run replaces or adds, count as healthy.
    """
    others = with_other_members(observation, desired, name)
    if listed_entry(observation, desired, name) in voting_entries(observation.member_list):
        # This voter leaves first. A learner can wait for that, and has no vote to lose.
        others = without_members(observation, others, _learners(observation, desired))
    issues = [
        issue for issue in health_issues(observation, others) if issue.member not in returning
    ]
    voter_urls = {entry.peer_url for entry in voting_entries(observation.member_list)}
    healthy = len(others.members) - len(issues) + unconfigured_votes(observation, desired)
    new_size = len(voter_urls | {desired.member(name).peer_url})
    if not issues or healthy >= quorum_of(new_size):
        return None
    return refuse_alarms(observation, desired) or membership_refusals.joining_a_weak_cluster(
        name, issues
    )


def _learners(observation: Observation, desired: Desired) -> frozenset[str]:
    urls = {entry.peer_url for entry in observation.member_list if entry.learner}
    return frozenset(member.name for member in desired.voters if member.peer_url in urls)


def _removal_steps(observation: Observation, desired: Desired) -> Plan:
    """Plan to remove members that are down or still learners, and no longer configured.

    etcd allows one learner at a time, so such a learner blocks the next one.
    """
    urls = leaving_urls(observation, desired)
    steps: list[Step] = []
    for entry in observation.member_list:
        has_failed = entry.peer_url in observation.failed
        if entry.learner and (has_failed or entry.peer_url in urls):
            reason = "it never became a voter"
        elif has_failed:
            reason = "it is down, and not in the configuration"
        else:
            continue
        name = entry.name or entry.peer_url
        steps.append(RemoveMember(members=(name,), peer_url=entry.peer_url, reason=reason))
    return tuple(steps)


def _join_steps(observation: Observation, desired: Desired, name: str) -> Plan:
    host = observation[name]
    members = (name,)
    entry = listed_entry(observation, desired, name)
    if entry is None:
        return _newcomer_steps(host)
    if reason := _why_join_begins_again(observation, desired, host, entry):
        return rejoin_steps(host, entry, reason)
    has_desired_file_set = host.current == desired.target(name).file_set.id
    is_starting = has_desired_file_set and has_started_to_join(observation, host)
    steps: list[Step] = []
    if not host.data and not is_starting:
        steps.append(StartLearner(members=members))
    elif not has_desired_file_set and entry.learner and host.identity is None:
        steps.append(SwitchFileSet(members=members))
    elif not host.unit.is_started:
        steps.append(Start(members=members, reason="it is stopped"))
    if entry.learner:
        steps.append(PromoteLearner(members=members))
    return (*steps, RecordNewMember(members=members))


def _why_join_begins_again(
    observation: Observation, desired: Desired, host: ObservedHost, entry: Entry
) -> str:
    if has_lost_data(observation, host, entry):
        return "its data is missing"
    return REBUILT if is_repaired_by_rebuild(host, desired) else ""


def rejoin_steps(host: ObservedHost, entry: Entry, reason: str) -> Plan:
    """Plan to remove a member and add it again without data."""
    remove = RemoveMember(members=(host.name,), peer_url=entry.peer_url, reason=reason)
    return (remove, *_newcomer_steps(host))


def _newcomer_steps(host: ObservedHost) -> Plan:
    """Plan the whole join of a member that is not in the member list."""
    members = (host.name,)
    steps = (
        AddLearner(members=members),
        StartLearner(members=members),
        PromoteLearner(members=members),
        RecordNewMember(members=members),
    )
    if not host.has_member_files:
        return steps
    archive = ArchiveData(members=members, has_data=host.data, reason="this member was removed")
    return (archive, *steps)
