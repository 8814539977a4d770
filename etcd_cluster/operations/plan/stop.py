"""Checks whether a cluster keeps its quorum without a member. Pure."""

from collections.abc import Collection

from etcd_cluster.operations.plan import membership_refusals
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import HealthIssue, health_issues, is_down
from etcd_cluster.operations.state.member_list import leaving_urls
from etcd_cluster.operations.state.observed import Entry, Observation

SMALL_CLUSTER = 2  # a cluster of so many voters loses its quorum whenever one of them stops


def refuse_stop(
    name: str, seen: Observation, desired: Desired, well: Collection[str]
) -> Refusal | None:
    """The refusal if the cluster loses its quorum without this member.

    None otherwise, and always in a cluster of one or two members. `well` has the client URLs of healthy members.
    """
    own, host = desired.member(name).client_url, seen.reached.get(name)
    confirmed = desired.known_cluster or any(other.identity or other.status for other in seen.hosts)
    if not confirmed or (host and is_down(host)):
        return None  # no cluster was ever in use, or this etcd does not vote
    if seen.entries is None:
        return _refuse_stop_unseen(name, seen, desired)
    voters = {entry.client_url for entry in seen.entries if not entry.learner}
    others = len(voters & {*well} - {own})
    # If `well` is empty, the health request failed. This does not mean that the member is dead.
    dead = host is None and bool(well) and own not in well
    # Two voters with a third member in the configuration are not a small cluster: the third one is about to join.
    small = len(voters) == 1 or (
        len(voters) <= SMALL_CLUSTER
        and len(desired.members) <= SMALL_CLUSTER
        and not desired.export_error
    )
    if own not in voters or small or dead or others > len(voters) // 2:
        return None
    # A member on an existing host may join in the same run, so a retry can help. A new VM may wait for this machine.
    joining = any(
        not w.data_volume and desired.member(w.name).client_url not in voters
        for w in desired.members
    )
    refusal = membership_refusals.stopping_needed_member(
        name, len(voters), others, _issues(name, seen, desired)
    )
    return refusal.model_copy(update={"retryable": joining})


def _issues(name: str, seen: Observation, desired: Desired) -> list[HealthIssue]:
    """The health issues of the other members whose hosts were checked."""
    checked = {*seen.reached, *seen.why_unreachable} - {name}
    return [
        issue for issue in health_issues(seen, desired) if issue.member in checked and issue.fix
    ]


def can_stop(entry: Entry, entries: Collection[Entry], well: Collection[str]) -> bool:
    """Whether this member is healthy, and the other healthy members are a quorum. `well` is as above."""
    voters = {one.client_url for one in entries if not one.learner}
    return (
        entry.client_url in voters & {*well}
        and len(voters & {*well} - {entry.client_url}) > len(voters) // 2
    )


def healthy_client_urls(seen: Observation, desired: Desired) -> frozenset[str]:
    """The client URLs of members that report that they are healthy, and of members that leave and have not failed."""
    reporting = {
        h.name for h in seen.hosts if h.status and not h.status.learner and h.entries is not None
    }
    leaving = [
        e
        for e in seen.entries or ()
        if e.peer_url in leaving_urls(seen, desired) and e.peer_url not in seen.failed
    ]
    return frozenset(
        {
            *(desired.member(name).client_url for name in reporting),
            *(entry.client_url for entry in leaving),
        }
    )


def _refuse_stop_unseen(name: str, seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if no host reports a quorum. None if too many members are down for a quorum."""
    size = len(desired.members)
    others = [target.name for target in desired.members if target.name != name]
    voting = [other for other in others if not (other in seen.reached and is_down(seen[other]))]
    if size <= SMALL_CLUSTER or 1 + len(voting) <= size // 2:
        return None
    return membership_refusals.stopping_in_unseen_cluster(
        name, _issues(name, seen, desired), desired.stack
    )
