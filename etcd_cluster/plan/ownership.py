"""Refuses to change hosts that belong to another cluster. Pure."""

from statistics import mode

from etcd_cluster.advice.actions import AGAIN, ByHand
from etcd_cluster.advice.fixes import Fix, FixOption, fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan import refusals
from etcd_cluster.plan.lost_quorum import (
    mount_option,
    newest_member,
    read_only_options,
    removed_member,
)
from etcd_cluster.plan.questions import can_repairs_bring_quorum, names_of, repairable_voters
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.causes import mount_cause
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import is_down, issue_of
from etcd_cluster.state.member_list import (
    has_new_cluster_id,
    previous_cluster_ids,
    unrestored_hosts,
)
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.unreachable import fix_before_new_cluster, unreachable_fix


def refuse_unusable_data(observation: Observation) -> Refusal | None:
    """Return a refusal if a host has data from before a restore, or an unmounted data disk.

    An unmounted disk is refused only if no recorded member ID is found on the host. Such a host
    looks empty, although the disk may hold a member's data.
    """
    return _refuse_previous_data(observation) or _refuse_unmounted(observation)


def refuse_unknown_owner(observation: Observation, desired: Desired, name: str) -> Refusal | None:
    """Return a refusal to write to a host that is too slow to show whose cluster it has.

    An upload has more time than an observation, and would succeed.
    """
    if name not in observation.slow_hosts:
        return None
    return refusals.refusal(
        f"the host of {name} is not changed, because it may belong to another stack: "
        f"{observation.why_unreachable[name]}.",
        *unreachable_fix(observation, desired, [name]),
    )


def refuse_other_stack(
    observation: Observation, desired: Desired, theirs: Observation, more_options: Fix
) -> Refusal:
    """Return the refusal for `theirs`, the hosts whose cluster another stack bootstrapped."""
    source = theirs.reached.get(newest_member(theirs) or removed_member(theirs))
    move_data = refusals.into_new_stack(theirs, source, desired.stack)
    take_over = fix_before_new_cluster(observation, desired) or _repair_then_move_options(
        theirs, desired, move_data
    )
    left_out = _unconfigured_members(theirs, desired)
    return refusals.foreign_cluster(names_of(theirs.hosts), take_over, left_out, more_options)


def _repair_then_move_options(theirs: Observation, desired: Desired, move_data: FixOption) -> Fix:
    """Return `move_data`, preceded by the possible repairs if the cluster `theirs` has no quorum.

    `theirs` contains the hosts of a cluster that another stack bootstrapped, and `move_data` is the
    option that moves its data to a new stack. Repairs come first, because without quorum it is
    unknown which member has the newest data.
    """
    if theirs.has_quorum:
        return (move_data,)
    fix_options = list(read_only_options(theirs))
    if unmounted := [host for host in theirs.hosts if host.unmounted and host.identity]:
        fix_options.append(mount_option(unmounted, AGAIN))
    down = names_of(host for host in repairable_voters(theirs) if is_down(host))
    if down and can_repairs_bring_quorum(theirs, desired):
        text = f"start etcd on {refusals.comma_list(down)}"
        start = ByHand(task="repair_former", text=text, members=down)
        note = "With quorum, no write is lost. 'journalctl -u etcd' shows why a start fails."
        fix_options.append(fix_option(start, AGAIN, note=note))
    when = "that is not possible" if fix_options else ""
    return (*fix_options, copy_with(move_data, when=when))


def _unconfigured_members(theirs: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the members of the cluster `theirs` that this stack's configuration lacks."""
    members = {name for host in theirs.hosts for name in host.peers}
    if len(members) <= len(theirs.hosts):
        return ()  # all its hosts were found, so only names differ
    return tuple(sorted(members.difference(desired.names)))


def _refuse_previous_data(observation: Observation) -> Refusal | None:
    """Return a refusal if a host that was lost during a restore is back with its old data."""
    if returned := unrestored_hosts(observation):
        return refusals.data_from_before_restore(returned)
    return None


def _refuse_unmounted(observation: Observation) -> Refusal | None:
    """Return a refusal if a host only looks empty: its identity may be on an unmounted disk."""
    issues = []
    for host in observation.hosts:
        if host.identity:
            continue
        if cause := mount_cause(host):
            issues.append(issue_of(host, cause))
    return refusals.needs_repair(issues) if issues else None


def refuse_wrong_identity(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if the hosts have etcd data or IDs of different or unexpected clusters.

    No member may be started in that state. Call this only if at least one host has recorded its
    cluster and member IDs.
    """
    return _refuse_other_cluster_id(observation, desired) or _refuse_other_token(observation)


def _refuse_other_cluster_id(observation: Observation, desired: Desired) -> Refusal | None:
    [cluster_id, *other_ids] = observation.cluster_ids
    if other_ids:
        return _refuse_two_clusters(observation, desired)
    if cluster_id == desired.restored_cluster:
        return None
    recorded_ids = {identity.cluster_id for identity in observation.identities.values()}
    if len(recorded_ids) > 1:
        return _refuse_two_clusters(observation, desired)
    accepted_ids = {cluster_id, "", *previous_cluster_ids(observation)}
    if expected_ids := {*recorded_ids, desired.known_cluster} - accepted_ids:
        return refusals.other_cluster(cluster_id, refusals.comma_list(expected_ids))
    return None


def _refuse_other_token(observation: Observation) -> Refusal | None:
    [first, *_] = observation.identities.values()
    others = names_of(
        host for host in observation.hosts if host.has_member_files and host.token != first.token
    )
    return refusals.other_bootstrap(others) if others else None


def _refuse_two_clusters(observation: Observation, desired: Desired) -> Refusal:
    clusters = {host.name: _cluster_text(host) for host in observation.hosts if _cluster_text(host)}
    own_cluster = desired.known_cluster
    if own_cluster not in clusters.values():
        own_cluster = mode(clusters.values())
    memberships = [f"{name} to {cluster}" for name, cluster in clusters.items()]
    others = [name for name, cluster in clusters.items() if cluster != own_cluster]
    return refusals.two_clusters(memberships, others)


def _cluster_text(host: ObservedHost) -> str:
    """Return the host's cluster ID as text, plus the ID that etcd reports if it differs."""
    source = host.identity or host.status
    if source is None:
        return ""
    if host.status and has_new_cluster_id(host):
        return f"{source.cluster_id} (etcd reports {host.status.cluster_id})"
    return source.cluster_id
