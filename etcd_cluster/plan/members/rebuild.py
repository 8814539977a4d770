"""Plans the rebuild of healthy members, after all other steps. Other rebuilds are joins. Pure.

The trigger of a membership keeps the `rebuild` value with which it was created. A member that gets
its data under a different value records that value in /opt/etcd/rebuild.
"""

from etcd_cluster.advice.actions import UP, SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.plan.members.join import REBUILT, rejoin_steps
from etcd_cluster.plan.refusals import refusal
from etcd_cluster.plan.steps import Plan, Refusal, Step
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_list import listed_entry
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.rebuilds import is_rebuild_due, last_rebuild


def plan_rebuilds(observation: Observation, desired: Desired) -> Plan:
    """Plan to remove and re-add, without data, each serving member whose `rebuild` changed."""
    steps: list[Step] = []
    for host in observation.hosts_with_quorum:
        entry = listed_entry(observation, desired, host.name)
        if entry and is_rebuild_due(host, desired):
            steps += rejoin_steps(host, entry, REBUILT)
    return tuple(steps)


def refuse_rebuild_of_only_member(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if the only member is to be rebuilt, which would lose all data."""
    [name, *others] = desired.names
    if others or name not in observation.reached or not is_rebuild_due(observation[name], desired):
        return None
    set_back = SetKey(
        key=("members", name, "rebuild"), value=str(last_rebuild(observation[name], desired))
    )
    return refusal(
        f"{name} cannot be rebuilt: it is the only member, so no other one has its data.",
        fix_option(set_back, UP),
    )
