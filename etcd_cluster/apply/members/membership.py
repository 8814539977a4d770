"""Applies the steps that add, start, promote, remove and record members."""

from urllib.parse import urlsplit

from etcd_cluster.advice.errors import ChangedError
from etcd_cluster.apply.members.identity import record_new_member
from etcd_cluster.apply.members.learner import promote_learner
from etcd_cluster.apply.members.removal import remove_member
from etcd_cluster.apply.rollout.downgrade import cancel_unreported_downgrade
from etcd_cluster.etcd.members import Member, Ports
from etcd_cluster.etcd.render import render_initial
from etcd_cluster.observe.wait import wait_healthy
from etcd_cluster.plan.steps import (
    AddLearner,
    ArchiveData,
    CorrectPeerUrl,
    PromoteLearner,
    RecordNewMember,
    RemoveMember,
    StartLearner,
    Step,
)
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.links import unlinked_members
from etcd_cluster.state.member_list import (
    find_entry,
    with_joined_members,
    with_other_members,
    without_members,
)
from etcd_cluster.state.observed import Entry, Observation, ObservedHost
from etcd_cluster.state.rebuilds import rebuild_mark


async def apply_membership_step(
    step: Step, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Apply a step that changes the membership, or raise OperationError."""
    [name] = step.members
    match step:
        case RemoveMember():
            names_by_url = {member.peer_url: member.name for member in desired.voters}
            leaving = names_by_url.get(step.peer_url, step.peer_url)
            through = _best_voter(observation, desired, besides=leaving)
            await remove_member(
                _entry_at(observation, step.peer_url), through, observation, desired, hosts
            )
        case CorrectPeerUrl():
            through = _best_voter(observation, desired, besides="")
            endpoint = desired.member(through.name).loopback_client_url
            member_id = observation.identities[name].member_id
            await etcdctl.update_member(
                through.name, endpoint, member_id, desired.member(name), hosts
            )
        case ArchiveData():
            await hosts.run(name, Script("archive_data"))
        case AddLearner():
            through, endpoint = _voter_to_ask(observation, desired, name)
            await etcdctl.add_learner(through.name, endpoint, desired.member(name), hosts)
        case StartLearner():
            through, endpoint = _voter_to_ask(observation, desired, name)
            await cancel_unreported_downgrade(through, endpoint, hosts)
            await hosts.run(name, _start_learner_script(observation, desired, name))
        case PromoteLearner():
            entry = _entry_at(observation, desired.member(name).peer_url)
            through, endpoint = _promoter(observation, desired, name)
            await promote_learner(entry, name, through, endpoint, desired, hosts)
        case RecordNewMember():
            await _check_and_record(
                name, observation, with_joined_members(observation, desired, name), hosts
            )
        case _:
            raise NotImplementedError(type(step).__name__)


def _best_voter(observation: Observation, desired: Desired, *, besides: str) -> ObservedHost:
    """Choose the voter, other than `besides`, through which to change the member list.

    Raise ChangedError if no such voter has quorum. Prefer voters with working peer connections,
    then healthy ones, then the highest applied raft index. Unhealthy voters are not excluded,
    because a learner or an alarm makes all members count as unhealthy although they still vote.
    """
    issues = health_issues(observation, with_other_members(observation, desired, besides))
    unhealthy = {issue.member for issue in issues}
    applied = {
        name: status.applied
        for name, status in observation.statuses.items()
        if name != besides and observation[name].has_quorum and not status.learner
    }
    if not applied:
        raise ChangedError(
            f"{besides} cannot be added, promoted or removed: no other member is healthy"
        )
    entry = find_entry(
        observation.member_list, besides
    )  # a member that is not configured has only a URL
    away = entry.name if entry else besides

    def rank(name: str) -> tuple[bool, bool, bool, int, str]:
        unlinked = unlinked_members(observation, name)  # it takes over if the leader is removed
        return unlinked <= {away}, not unlinked, name not in unhealthy, applied[name], name

    return observation[max(applied, key=rank)]


def _voter_to_ask(
    observation: Observation, desired: Desired, learner: str
) -> tuple[ObservedHost, str]:
    """Return a voter's host and endpoint through which to add or manage this learner."""
    through = _best_voter(observation, desired, besides=learner)
    return through, desired.member(through.name).loopback_client_url


def _promoter(observation: Observation, desired: Desired, learner: str) -> tuple[ObservedHost, str]:
    """Return the host and the endpoint for the request that promotes the learner.

    With authentication, the endpoint must be the leader's. A follower would forward the request
    without the common name of the client certificate, which identifies the etcd user.
    """
    voter = _best_voter(observation, desired, besides=learner)
    through = next((host for host in observation.hosts_with_quorum if host.is_leader), voter)
    endpoint = desired.member(through.name).loopback_client_url
    if desired.root_tools and not through.is_leader:  # the leader leaves, or SSH does not reach it
        urls = {entry.id: entry.client_url for entry in observation.member_list}
        return through, urls.get(observation.statuses[through.name].leader) or endpoint
    return through, endpoint


def _entry_at(observation: Observation, peer_url: str) -> Entry:
    entry = find_entry(observation.member_list, peer_url)
    if entry is None:
        raise ChangedError(f"the member at {peer_url} is not in the member list any more")
    return entry


def _start_learner_script(observation: Observation, desired: Desired, name: str) -> Script:
    learner = desired.member(name)
    # etcd compares the number and the URLs of the initial members with the member list.
    # It takes the names from that list.
    others = [
        _member_of(entry) for entry in observation.member_list if entry.peer_url != learner.peer_url
    ]
    token = next(identity.token for identity in observation.identities.values())
    initial = render_initial([*others, learner], learner, state="existing", token=token)
    variables = {"INITIAL": initial, **desired.target(name).file_set.variables}
    return Script("start_learner", {**variables, "REBUILD": rebuild_mark(desired, name)})


def _member_of(entry: Entry) -> Member:
    url = urlsplit(entry.peer_url)
    return Member(name=entry.name, address=url.hostname or "", ports=Ports(peer=url.port or 0))


async def _check_and_record(
    name: str, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Wait until the cluster with the new member is healthy, then write that member's identity.

    Members that were down before are not checked: later steps repair them.
    """
    down = frozenset(
        target.name for target in desired.members if target.name not in observation.statuses
    )
    healthy = await wait_healthy(
        without_members(observation, desired, down - {name}), hosts, "bootstrap"
    )
    await record_new_member(name, healthy, desired, hosts)
