"""Plans the steps from the observed state to the desired state, or refuses. Pure.

Every observation has a result. Only this module combines the core with the features. The core
consists of the modules in this directory, members/ and rollout/.
"""

from collections.abc import Callable, Collection

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan import refusals
from etcd_cluster.plan.accounts.order import refuse_enabling_in_pause, with_account_steps
from etcd_cluster.plan.accounts.watches import with_restarts
from etcd_cluster.plan.adoption.refusals import (
    adoption_options,
    refuse_adopted_by_other,
    refuse_new_host,
    refuse_other_etcd,
    refuse_unfinished_takeover,
)
from etcd_cluster.plan.adoption.takeover import plan_adoption
from etcd_cluster.plan.alarms import refuse_small_quota
from etcd_cluster.plan.bootstrap import finish_bootstrap, plan_bootstrap
from etcd_cluster.plan.client_hosts.order import with_client_steps
from etcd_cluster.plan.client_hosts.passwords import with_passwords_on_hosts
from etcd_cluster.plan.firewall import with_firewall_step
from etcd_cluster.plan.forced_cluster import refuse_forced_cluster
from etcd_cluster.plan.installation import refuse_missing_files
from etcd_cluster.plan.links import unless_links_block
from etcd_cluster.plan.lost_quorum import (
    options_for_failed_disks,
    refuse_unstarted_voters,
    restore_options,
)
from etcd_cluster.plan.members.departures import refuse_replaced_data
from etcd_cluster.plan.members.leave import can_skip_leave, plan_leave
from etcd_cluster.plan.members.membership import plan_joins
from etcd_cluster.plan.next_boot import with_boot_steps
from etcd_cluster.plan.ownership import (
    refuse_other_stack,
    refuse_unusable_data,
    refuse_wrong_identity,
)
from etcd_cluster.plan.questions import hosts_of_other_stacks, is_checked, members_with_data
from etcd_cluster.plan.restore.unfinished import refuse_during_restore
from etcd_cluster.plan.rollout.pausing import (
    held_back,
    refuse_machines_in_pause,
    refuse_pause_in_alarm,
    waiting_members,
    with_pause,
)
from etcd_cluster.plan.rollout.rollout import plan_rollout
from etcd_cluster.plan.slow_disks import unless_disk_blocks
from etcd_cluster.plan.steps import Plan, RecordNewMember, Refusal, is_done
from etcd_cluster.plan.unreachable import refuse_unreachable, with_quorum_repair
from etcd_cluster.state.adoption.stages import members_to_take_over
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_notes import NO_NOTES, MemberNotes
from etcd_cluster.state.observed import Observation

Planner = Callable[[Observation, Desired], Plan | Refusal]


def plan(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Return the steps to the desired state in order (none if it is reached), or a refusal.

    Run only the first step, then plan again.
    """
    planned = plan_reachable(observation, desired)
    return (refuse_unreachable(observation, desired) if is_done(planned) else None) or planned


def plan_reachable(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Return the steps to the desired state, or a refusal.

    Unlike `plan`, return no steps instead of a refusal if only unreachable hosts need work.
    """
    is_adoption = members_to_take_over(observation, desired)
    waiting = () if is_adoption else waiting_members(observation, desired)
    if in_alarm := refuse_pause_in_alarm(observation, desired, waiting):
        planned = _plan_all_features(observation, desired)
        # While a host is down, only --allow-interruption restarts members. It ends the outage.
        return planned if isinstance(planned, Refusal) or observation.unreachable else in_alarm
    held = held_back(observation, desired, waiting)
    planned = _plan_all_features(observation, held)
    return refuse_enabling_in_pause(planned, held, desired) or with_pause(
        planned, observation, desired, waiting
    )


def _plan_all_features(observation: Observation, desired: Desired) -> Plan | Refusal:
    planned = unless_links_block(_plan_cluster(observation, desired), observation)
    planned = with_client_steps(
        unless_disk_blocks(planned, observation, desired), observation, desired
    )
    planned = with_passwords_on_hosts(
        with_account_steps(planned, observation, desired), observation, desired
    )
    planned = with_restarts(planned, observation, desired)
    if isinstance(planned, Refusal):
        fix = (*planned.fix, *options_for_failed_disks(observation, desired))
        planned = copy_with(planned, fix=tuple(dict.fromkeys(fix)))
        planned = with_quorum_repair(planned, observation, desired)
    return with_boot_steps(planned, observation)


def plan_until_recorded(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Plan the creation of the cluster, or refuse; no steps once a host has a member identity."""
    if observation.identities:
        return (
            refuse_any_change(observation, desired)
            or refuse_wrong_identity(observation, desired)
            or ()
        )
    return _plan_cluster(observation, desired)


def plan_early_joins(observation: Observation, desired: Desired, *names: str) -> Plan | Refusal:
    """Plan to add these members before the rollout; no steps during a bootstrap or adoption."""
    if not observation.identities or members_to_take_over(observation, desired):
        return ()  # the rollout bootstraps these members, or takes them over
    refusal = refuse_any_change(observation, desired) or refuse_small_quota(observation, desired)
    if refusal:
        return refusal
    planned = plan_joins(observation, desired, *names, rule=refuse_new_host)
    return _with_quorum_advice(with_pause(planned, observation, desired), observation, desired)


def _with_quorum_advice(
    planned: Plan | Refusal, observation: Observation, desired: Desired
) -> Plan | Refusal:
    """Return the plan, or a refusal that explains a lost quorum and how to regain it."""
    if refusal := refuse_unstarted_voters(observation, desired):
        return refusal
    if not isinstance(planned, Refusal):
        return planned
    if observation.has_only_unread_quorum:
        return refuse_unreachable(observation, desired) or planned
    return with_quorum_repair(planned, observation, desired)


def plan_early_leave(
    observation: Observation, desired: Desired, name: str, notes: MemberNotes = NO_NOTES
) -> Plan | Refusal:
    """Plan to remove the member `name` before Pulumi replaces its machine, or refuse."""
    refusal = refuse_during_restore(observation, desired) or refusals.mixed_up_hosts(
        observation.mixed_up
    )
    return refusal or plan_leave(observation, desired, name, notes)


def refuse_replaced(
    observation: Observation, desired: Desired, names: Collection[str], notes: MemberNotes
) -> Refusal | None:
    """Return a refusal if it is unsafe to replace the machines of the members in `names`.

    `desired` must describe their current machines.
    """
    if loss := refuse_replaced_data(observation, desired, names):
        return loss
    if too_many := refuse_machines_in_pause(observation, desired, names):
        return too_many
    for name in sorted(set(names).difference(notes.newcomers)):  # these never run `leave`
        if can_skip_leave(observation, desired, name, notes):
            continue
        leave = plan_early_leave(observation, desired, name, notes)
        if isinstance(leave, Refusal):
            return leave
    return None


def refuse_any_change(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a restore is unfinished, or a host has unusable data or settings."""
    return (
        refuse_during_restore(observation, desired)
        or refuse_hosts(observation, desired)
        or refuse_forced_cluster(observation)
    )


def refuse_hosts(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a host belongs, or may belong, to another member or cluster."""
    mixed_up = refusals.mixed_up_hosts(observation.mixed_up)
    return mixed_up or refuse_foreign(observation, desired) or refuse_unusable_data(observation)


def refuse_foreign(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a host is in a cluster that this stack did not bootstrap."""
    foreign = hosts_of_other_stacks(observation, desired)
    if not foreign:
        return refuse_unfinished_takeover(observation, desired)
    theirs = Observation(hosts=tuple(observation[name] for name in foreign))
    return (
        refuse_adopted_by_other(observation, desired, foreign)
        or refuse_other_etcd(observation, desired)
        or refuse_other_stack(observation, desired, theirs, adoption_options(theirs, desired))
    )


def _plan_cluster(observation: Observation, desired: Desired) -> Plan | Refusal:
    if members_to_take_over(observation, desired):
        return refuse_forced_cluster(observation) or plan_adoption(observation, desired)
    return with_firewall_step(_plan_members(observation, desired), observation, desired)


def _plan_members(observation: Observation, desired: Desired) -> Plan | Refusal:
    names = desired.names
    unchecked = [name for name in names if not is_checked(observation, name)]
    if not names or unchecked:
        return refusals.nothing_to_plan_from(unchecked)
    if refusal := refuse_any_change(observation, desired) or refuse_missing_files(
        observation, observation.reached
    ):
        return refusal
    if observation.identities:
        planned = plan_rollout(observation, desired, refuse_new_host)
        return _with_quorum_advice(planned, observation, desired)
    if desired.known_cluster:
        return _plan_without_identities(observation, desired)
    if members_with_data(observation):
        return finish_bootstrap(observation, desired)
    return plan_bootstrap(observation, desired)


def _plan_without_identities(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Plan for a cluster that the stack knows, although no reachable host has a recorded ID.

    The stack learns the cluster ID from the first member that records its IDs, and that member may
    have been lost since. If another member serves that cluster, plan to record its IDs on its host.
    Otherwise, refuse.
    """
    for host in observation.hosts_with_quorum:
        if host.token and host.status and host.status.cluster_id == desired.known_cluster:
            return (RecordNewMember(members=(host.name,)),)
    lost = refusals.cluster_lost(
        desired.known_cluster, desired.names, restore_options(observation, desired)
    )
    return refuse_unreachable(observation, desired) or lost
