"""Does the steps that add, start, promote, remove and record members."""

from urllib.parse import urlsplit

from etcd_cluster.etcd.members import Member, Ports
from etcd_cluster.etcd.render import render_initial
from etcd_cluster.operations.apply.identity import record_member
from etcd_cluster.operations.apply.learner import promote_learner
from etcd_cluster.operations.apply.removal import remove_member
from etcd_cluster.operations.errors import ChangedError
from etcd_cluster.operations.observe.wait import wait_healthy
from etcd_cluster.operations.plan.steps import (
    AddLearner,
    ArchiveData,
    PromoteLearner,
    RecordNewMember,
    RemoveMember,
    StartLearner,
    Step,
)
from etcd_cluster.operations.ssh import etcdctl
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import health_issues
from etcd_cluster.operations.state.member_list import (
    find_entry,
    with_joined_members,
    with_other_members,
    without_members,
)
from etcd_cluster.operations.state.observed import Entry, Observation, ObservedHost


async def act(step: Step, seen: Observation, desired: Desired, hosts: Hosts) -> None:
    """Returns when the step is done; an OperationError has the reason if it cannot be done."""
    [name] = step.members
    match step:
        case RemoveMember():
            own = next(
                (member.name for member in desired.voters if member.peer_url == step.peer_url),
                step.peer_url,
            )
            through = _through(seen, desired, besides=own)
            await remove_member(_entry(seen, step.peer_url), through, seen, desired, hosts)
        case ArchiveData():
            await hosts.run(name, Script("archive_data"))
        case AddLearner():
            through = _through(seen, desired, besides=name)
            endpoint = desired.member(through.name).loopback_client_url
            await etcdctl.add_learner(through.name, endpoint, desired.member(name), hosts)
        case StartLearner():
            await hosts.run(name, _start_learner(seen, desired, name))
        case PromoteLearner():
            entry = _entry(seen, desired.member(name).peer_url)
            await promote_learner(
                entry, name, _through(seen, desired, besides=name), desired, hosts
            )
        case RecordNewMember():
            await _record(name, seen, with_joined_members(seen, desired, name), hosts)
        case _:
            raise NotImplementedError(type(step).__name__)


def _through(seen: Observation, desired: Desired, *, besides: str) -> ObservedHost:
    """The voter with quorum that has applied the most entries. The member list is changed through its host.

    A healthy one comes first. But a learner or an alarm is a health issue of every member, and they still vote.
    """
    unhealthy = {
        issue.member for issue in health_issues(seen, with_other_members(seen, desired, besides))
    }
    voters = [
        host
        for host in seen.hosts
        if host.entries is not None and host.status and not host.status.learner
    ]
    able = [host for host in voters if host.name != besides]
    if not able:
        raise ChangedError(
            f"{besides} cannot be added, promoted or removed: no other member is healthy"
        )
    return max(
        able,
        key=lambda one: (
            one.name not in unhealthy,
            one.status.applied if one.status else 0,
            one.name,
        ),
    )


def _entry(seen: Observation, peer_url: str) -> Entry:
    entry = find_entry(seen.entries or (), peer_url)
    if entry is None:
        raise ChangedError(f"the member at {peer_url} is not in the member list any more")
    return entry


def _start_learner(seen: Observation, desired: Desired, name: str) -> Script:
    """etcd compares the number and URLs of these members with the member list, and takes the names from that list."""
    listed = [
        _member(entry)
        for entry in seen.entries or ()
        if entry.peer_url != desired.member(name).peer_url
    ]
    token = next(host.identity.token for host in seen.hosts if host.identity)
    block = render_initial(
        [*listed, desired.member(name)], desired.member(name), state="existing", token=token
    )
    return Script(
        "start_learner",
        {"INITIAL": block, **desired.target(name).revision.variables},
        parts=("revision",),
    )


def _member(entry: Entry) -> Member:
    url = urlsplit(entry.peer_url)
    return Member(name=entry.name, address=url.hostname or "", ports=Ports(peer=url.port or 0))


async def _record(name: str, seen: Observation, desired: Desired, hosts: Hosts) -> None:
    """Checks the health of the cluster with the new member, and records that member.

    Members that were down before are not checked: later steps repair them.
    """
    down = {
        target.name
        for target in desired.members
        if target.name not in seen.reached or seen[target.name].status is None
    }
    healthy = await wait_healthy(
        without_members(seen, desired, frozenset(down - {name})), hosts, "bootstrap"
    )
    origin = next(
        (host.identity.origin for host in healthy.hosts if host.identity and host.identity.origin),
        None,
    )
    await hosts.run(name, record_member(desired, healthy[name], origin)[0])
