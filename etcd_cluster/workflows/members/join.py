"""Adds a member to a running cluster, before the rollout."""

import asyncio

from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.firewall import with_firewall_step
from etcd_cluster.plan.members import membership_refusals
from etcd_cluster.plan.planner import plan_early_joins, refuse_any_change
from etcd_cluster.plan.restore.endpoints import endpoint_reminders
from etcd_cluster.plan.rollout.down_members import plan_starts
from etcd_cluster.plan.steps import Plan, Refusal, Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack import export
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.unreachable import bring_back_option


async def join_cluster(name: str, desired: Desired, hosts: Hosts) -> None:
    """Add the member to etcd as a voter if there is a cluster to join, or raise RefusalError."""

    def plan_steps(observation: Observation, desired: Desired) -> Plan | Refusal:
        steps = plan_early_joins(observation, desired, name)
        if isinstance(steps, Refusal) and not refuse_any_change(observation, desired):
            return plan_starts(observation, desired) or steps
        return with_firewall_step(steps, observation, desired) if steps else steps

    done: list[Step] = []
    observation = await follow_plan(plan_steps, desired, hosts, done)
    if await _is_cluster_unseen(observation, desired):
        fix = bring_back_option(observation, desired)
        raise membership_refusals.joining_unseen_cluster(
            name, observation.unreachable_text, fix, desired.stack
        ).error()
    if observation.has_quorum:
        print_progress(f"{name} is a member of the cluster")
    for reminder in endpoint_reminders(done, observation, desired):
        warn(reminder)


async def _is_cluster_unseen(observation: Observation, desired: Desired) -> bool:
    """Return whether the stack records a cluster that can only be on the unreachable hosts."""
    if observation.identities or not observation.unreachable:
        return False
    return bool(await asyncio.to_thread(export.read_cluster_id, desired))
