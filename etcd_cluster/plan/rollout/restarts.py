"""Plans to interrupt members in turn, and knows which restarts are due. Pure."""

from collections.abc import Collection

from etcd_cluster.plan.rollout.rollout import plan_leader_move, restart_order
from etcd_cluster.plan.steps import Interruption, Plan, Step
from etcd_cluster.plan.unreachable import has_spare_member
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, ObservedHost


def one_at_a_time(
    kind: type[Interruption],
    names: Collection[str],
    observation: Observation,
    unhealthy: Collection[str] = (),
    reason: str = "",
) -> Plan:
    """Plan one step per member. The leader comes last, after leadership has moved."""
    steps: list[Step] = []
    for name in restart_order(observation, names, unhealthy):
        steps += plan_leader_move(observation, name, unhealthy)
        steps.append(kind(members=(name,), reason="unhealthy" if name in unhealthy else reason))
    return tuple(steps)


def may_interrupt_one(observation: Observation, desired: Desired) -> bool:
    """Return whether the unreachable hosts, if there are any, allow interrupting another member."""
    if not observation.unreachable:
        return True
    return desired.may_interrupt or has_spare_member(observation, desired)


def due_restarts(observation: Observation, desired: Desired) -> set[str]:
    """Return the members that must restart, according to the record on any reachable host.

    Each host lists all of them, so that the restart of an unreachable member is not forgotten.
    """
    return {name for host in observation.hosts for name in host.restarts_due} & {*desired.names}


def file_set_for_restart(host: ObservedHost) -> str:
    """Return the ID of the file set with which a restart changes nothing for this member.

    An interrupted run can have activated files that etcd has never run with.
    """
    is_tested = host.current in {host.running, host.last_good}
    return (host.current if is_tested else host.last_good) or host.current or ""
