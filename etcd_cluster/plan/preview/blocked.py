"""Predicts in the preview why `pulumi up` could not replace machines or members. Pure.

Pulumi replaces them before the plan starts. The commands that do this check the same rules again.
But by then, other members may have left or stopped.
"""

from collections.abc import Collection

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.members import Member
from etcd_cluster.plan import refusals
from etcd_cluster.plan.members.join import refuse_renamed, refuse_weak_join
from etcd_cluster.plan.members.room import refuse_full_disks
from etcd_cluster.plan.members.stop import healthy_client_urls, refuse_stop
from etcd_cluster.plan.planner import plan_early_joins, plan_early_leave, refuse_foreign
from etcd_cluster.plan.questions import is_checked, restoring_members, unlisted_members
from etcd_cluster.plan.rollout.down_members import plan_starts
from etcd_cluster.plan.rollout.pausing import refuse_joins_in_pause, refuse_machines_in_pause
from etcd_cluster.plan.rollout.upgrade import refuse_other_minor
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_list import listed_entry, without_members
from etcd_cluster.state.observed import Entry, Observation
from etcd_cluster.state.replacement_order import replacement_order


def refuse_replacements(
    observation: Observation, desired: Desired, recreated: Collection[str], joining: Collection[str]
) -> Refusal | None:
    """Return a refusal if it is unsafe to recreate these machines or add the `joining` members."""
    return (
        refuse_renamed(observation, desired)
        or _refuse_new_address(observation, desired, {*recreated} - {*joining})
        or _refuse_other_minors(observation, desired, joining)
        or refuse_machines_in_pause(observation, desired, recreated)
        or refuse_joins_in_pause(observation, desired, joining)
        or refuse_full_disks(observation, joining)
        or _refuse_stops(observation, desired, recreated, joining)
        or _refuse_first_leave(observation, desired, recreated, joining)
        or _refuse_first_join(observation, desired, recreated, joining)
    )


def may_prepare_restore(
    observation: Observation, desired: Desired, recreated: Collection[str]
) -> bool:
    """Return whether a refused `pulumi up` may still install the files that a restore needs.

    If the preview refuses, `pulumi up --skip-preview` is the only way to provide hosts, SSH
    credentials and files for a restore. This is allowed if a restore is needed, none of the
    `recreated` machines is reachable, and no host belongs to another member or stack.
    """
    has_existed = desired.known_cluster or observation.identities
    needs_restore = restoring_members(observation) or (has_existed and not observation.has_quorum)
    has_wrong_host = observation.mixed_up or refuse_foreign(observation, desired)
    return (
        bool(needs_restore)
        and not has_wrong_host
        and observation.reached.keys().isdisjoint(recreated)
    )


def _refuse_new_address(
    observation: Observation, desired: Desired, staying: Collection[str]
) -> Refusal | None:
    """Return a refusal if a recreated machine would change the address of its existing member."""
    listed_urls = {
        entry.name: entry.peer_url
        for entry in observation.member_list
        if entry.name in staying and entry.peer_url != desired.member(entry.name).peer_url
    }
    return refusals.moved_members(listed_urls, desired) if listed_urls else None


def _refuse_other_minors(
    observation: Observation, desired: Desired, joining: Collection[str]
) -> Refusal | None:
    """Return a refusal if a joining member has a different minor version than the cluster.

    This is checked in advance, because a member that is replaced leaves the cluster first, and
    would then be unable to rejoin.
    """
    for name in sorted(joining):
        if refusal := refuse_other_minor(observation, desired, name):
            return refusal
    return None


def _refuse_stops(
    observation: Observation, desired: Desired, recreated: Collection[str], joining: Collection[str]
) -> Refusal | None:
    """Return a refusal if the cluster cannot spare a member whose machine is replaced.

    Machines are replaced one at a time.
    """
    healthy_urls = healthy_client_urls(observation, desired)
    for name in replacement_order({*recreated, *joining}, desired.urgent_vms):
        # Only `pulumi up` finds out whether the machine of such a member was deleted.
        is_unknown = not observation.has_quorum and name not in observation.reached
        if name not in joining and not is_unknown:
            refusal = refuse_stop(name, observation, desired, healthy_urls)
            if refusal and not refusal.retryable:
                return refusal
        # `pulumi up` waits for a member that an interrupted run removed,
        # before it replaces the next machine. It does not wait for a new member.
        member = desired.member(name)
        if is_checked(observation, name) and not listed_entry(observation, desired, name):
            observation = _with_voter(observation, member)
        healthy_urls |= {member.client_url}
    return None


def _with_voter(observation: Observation, member: Member) -> Observation:
    entry = Entry(
        id="",
        name=member.name,
        peer_url=member.peer_url,
        client_url=member.client_url,
        learner=False,
    )
    hosts = [
        copy_with(host, entries=(*host.entries, entry))
        for host in observation.hosts
        if host.entries is not None
    ]
    return observation.with_hosts(*hosts)


def _refuse_first_leave(
    observation: Observation, desired: Desired, recreated: Collection[str], joining: Collection[str]
) -> Refusal | None:
    """Return a refusal if it is unsafe to remove the first member that must leave and rejoin.

    Only the first is checked, because the other `joining` members leave after it has rejoined.
    """
    newcomers = unlisted_members(observation, desired, desired.names)
    rejoining = replacement_order(set(joining) - newcomers, desired.urgent_vms)
    # These VMs come back with their data first, so today's health says nothing about the leave.
    returning = {*recreated}.intersection(desired.urgent_vms) - {*joining, *observation.statuses}
    if returning or not rejoining:
        return None
    # A responsive member cannot leave before an unresponsive one.
    first = min(rejoining, key=lambda name: name in observation.statuses)
    planned = plan_early_leave(observation, without_members(observation, desired, newcomers), first)
    return planned if isinstance(planned, Refusal) else None


def _refuse_first_join(
    observation: Observation, desired: Desired, recreated: Collection[str], joining: Collection[str]
) -> Refusal | None:
    """Return a refusal if the cluster is too unhealthy for the first new member to join."""
    newcomers = unlisted_members(observation, desired, joining)
    if not newcomers or not observation.has_quorum:
        return None
    if plan_early_joins(observation, desired) or plan_starts(observation, desired):
        return None  # these steps come before the join, and may make the cluster healthy
    return refuse_weak_join(observation, desired, min(newcomers), {*recreated, *joining})
