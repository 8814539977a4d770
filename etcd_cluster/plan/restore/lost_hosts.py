"""Keeps the hosts that a restore leaves out from becoming a second cluster. Pure.

A lost host that answers is fenced. If that is impossible, the user must switch it off.
"""

from collections.abc import Collection

from etcd_cluster.advice.actions import AGAIN, SwitchOff
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.plan.questions import (
    hosts_of_other_stacks,
    members_in_firewalls,
    names_of,
    quorum_of,
    unwritable_members,
)
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.restore.steps import Fence
from etcd_cluster.plan.steps import Plan, Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


def plan_fence(observation: Observation, desired: Desired, token: str) -> Plan:
    """Plan to fence the members in `desired`, which the restore with this token leaves out.

    A host on which that restore has begun cannot start with its previous data anyway.
    """
    foreign = hosts_of_other_stacks(observation, desired)
    skipped = {*foreign, *unwritable_members(observation)}
    names = names_of(
        host
        for host in observation.hosts
        if host.identity and host.identity.token != token and not host.has_begun_restore
        if (host.current or host.unit.is_started) and host.name not in skipped
    )
    return (Fence(members=names),) if names else ()


def refuse_unfenced(
    observation: Observation, desired: Desired, lost: Collection[str]
) -> Refusal | None:
    """Return a refusal if hosts that answer and cannot be fenced could give the old data quorum."""
    answering = tuple(name for name in unwritable_members(observation) if name in lost)
    unfenced = {*answering, *observation.why_unreachable}.intersection(lost)
    voters = members_in_firewalls(observation) or desired.names
    if not answering or len(unfenced) < quorum_of(len(voters)):
        return None
    return refusal(
        f"etcd cannot be disabled on {comma_list(answering)}, because the file system is "
        "read-only. If it works again after the restore, two clusters could accept writes.",
        fix_option(SwitchOff(members=answering), AGAIN),
    )
