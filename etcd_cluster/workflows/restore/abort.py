"""`restore --abort`: returns to the previous data, if no client port has reopened yet."""

from contextlib import suppress

from etcd_cluster.advice.errors import NotHealthyError
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import command_line
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.wait import wait_healthy
from etcd_cluster.plan.client_hosts.restore import with_api_server_steps
from etcd_cluster.plan.planner import refuse_foreign
from etcd_cluster.plan.preview.summary import health_summary
from etcd_cluster.plan.restore.abort import abort_participants, plan_abort
from etcd_cluster.plan.restore.unfinished import begun_restore
from etcd_cluster.plan.steps import Plan, Refusal, Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import SnapshotClients
from etcd_cluster.workflows.restore.client_hosts import finish_clients
from etcd_cluster.workflows.restore.request import RestoreRequest
from etcd_cluster.workflows.restore.result import RestoreOutcome

# Seconds to wait for the previous members, which may have been unhealthy before the restore too.
PATIENCE = 60.0


async def abort_restore(
    request: RestoreRequest, desired: Desired, observation: Observation, hosts: Hosts
) -> RestoreOutcome:
    """Abort the unfinished restore, and return the health of the previous cluster."""
    taking_part = refuse_foreign(observation, desired) or abort_participants(
        observation, desired, request.lost
    )
    if isinstance(taking_part, Refusal):
        raise taking_part.error()
    begun = begun_restore(observation)
    snapshot = begun.clients if begun else SnapshotClients()
    done: list[Step] = []
    observation = await follow_plan(_plan_steps, taking_part, hosts, done)
    started = {host.name for host in observation.hosts if host.data and host.unit.is_started}
    if 2 * len(started) > len(desired.members):
        await _wait_for_members(started, taking_part, hosts)
    observation = await observe(desired, hosts)
    is_healthy = not health_issues(observation, desired)
    state = health_summary(observation, desired)
    clients = await finish_clients(done, observation, desired, hosts, snapshot, is_restored=False)
    values: dict[str, object] = {
        "aborted": True,
        "members": taking_part.names,
        "healthy": is_healthy,
        "state": state,
        **clients.as_json,
    }
    text = (
        f"The restore of {desired.cluster} is aborted, "
        f"and each host has what it had before: {state}."
    )
    text = "\n".join([text, *clients.lines()])
    if not is_healthy:
        text += f"\nTo see what to do next, run:\n  {command_line('status', desired.stack)}"
    return RestoreOutcome(text, values)


def _plan_steps(observation: Observation, desired: Desired) -> Plan | Refusal:
    return with_api_server_steps(plan_abort(observation, desired), observation, desired)


async def _wait_for_members(names: set[str], desired: Desired, hosts: Hosts) -> None:
    def issues_without_quorum(
        observation: Observation, desired: Desired
    ) -> tuple[HealthIssue, ...]:
        awaited = names - {host.name for host in observation.hosts if host.has_quorum}
        return tuple(
            issue for issue in health_issues(observation, desired) if issue.member in awaited
        )

    print_progress("waiting for the previous members")
    limits = copy_with(desired.limits, step=min(desired.limits.step, PATIENCE))
    impatient = copy_with(desired, limits=limits)
    with suppress(NotHealthyError):
        await wait_healthy(impatient, hosts, "step", issues_without_quorum)
