"""`restore --abort`: gives up a restore before the first client port has opened. The former data come back."""

import json
from contextlib import suppress

from etcd_cluster.operations.apply.reconcile import follow_plan
from etcd_cluster.operations.commands.shared.arguments import Answer, Arguments
from etcd_cluster.operations.errors import NotHealthyError
from etcd_cluster.operations.invocation import command_line
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.observe.wait import wait_healthy
from etcd_cluster.operations.plan.ownership import refuse_foreign
from etcd_cluster.operations.plan.restore.planner import abort_participants, plan_abort
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.plan.summary import health_summary
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import HealthIssue, health_issues
from etcd_cluster.operations.state.observed import Observation

PATIENCE = 60.0  # seconds for the start of the former members. They may not have been healthy before the restore either


async def abort_restore(
    asked: Arguments, desired: Desired, seen: Observation, hosts: Hosts
) -> Answer:
    """Gives the restore up, and returns the state of the former cluster."""
    members = refuse_foreign(seen, desired) or abort_participants(seen, desired, asked.lost)
    if isinstance(members, Refusal):
        raise members.error()
    seen = await follow_plan(plan_abort, members, hosts)
    started = {host.name for host in seen.hosts if host.data and host.unit.started}
    if 2 * len(started) > len(desired.members):
        await _await_members(started, members, hosts)
    seen = await observe(desired, hosts)
    healthy = not health_issues(seen, desired)
    state = health_summary(seen, desired)
    if asked.json:
        names = [target.name for target in members.members]
        return Answer(
            json.dumps(
                {"aborted": True, "members": names, "healthy": healthy, "state": state}, indent=2
            )
        )
    done = f"The restore of {desired.cluster} is given up, and each host has what it had before: {state}."
    status = command_line("status", desired.stack)
    return Answer(done if healthy else f"{done}\nThis shows what to do next: {status}")


async def _await_members(names: set[str], desired: Desired, hosts: Hosts) -> None:
    def silent(seen: Observation, desired: Desired) -> tuple[HealthIssue, ...]:
        answering = {host.name for host in seen.hosts if host.entries is not None}
        return tuple(
            issue for issue in health_issues(seen, desired) if issue.member in names - answering
        )

    print_progress("waiting for the former members")
    limits = desired.limits.model_copy(update={"step": min(desired.limits.step, PATIENCE)})
    with suppress(NotHealthyError):
        await wait_healthy(desired.model_copy(update={"limits": limits}), hosts, "step", silent)
