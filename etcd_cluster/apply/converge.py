"""The rollout: follows the plan to its end, tries the clients, and reports the verdict."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from etcd_cluster.advice.actions import DESTROY, Command
from etcd_cluster.advice.errors import (
    ClientUpdateError,
    NotHealthyError,
    OperationError,
)
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.apply.client_hosts.waits import (
    started_api_servers,
    wait_for_api_servers,
    wait_for_new_machines,
)
from etcd_cluster.apply.client_hosts.watch import ClientWatch
from etcd_cluster.apply.history import note_rollout
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.common.copies import copy_with
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.findings import with_inspections
from etcd_cluster.observe.links import with_links
from etcd_cluster.observe.votes import observe_with_votes
from etcd_cluster.plan.client_hosts.kubeadm_config import config_map_reminders
from etcd_cluster.plan.client_hosts.updates import is_check_due
from etcd_cluster.plan.findings.differences import Request
from etcd_cluster.plan.findings.verdict import judge_cluster, verdict_text
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.planner import Planner, plan
from etcd_cluster.plan.preview.summary import (
    pause_message,
)
from etcd_cluster.plan.restore.endpoints import endpoint_reminders
from etcd_cluster.plan.rollout.pausing import paused_in
from etcd_cluster.plan.rollout.rollout import refuse_damaged
from etcd_cluster.plan.steps import Refusal, Step
from etcd_cluster.plan.unreachable import left_out_warning, with_quorum_repair
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.client_hosts.endpoints import missing_name_warnings
from etcd_cluster.state.client_hosts.hosts import delivered_hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.recorded import RolloutOutput


async def converge(
    desired: Desired,
    hosts: Hosts,
    warn: Callable[[str], None] = print_progress,
    planner: Planner = plan,
    *,
    request: Request = Request.CONVERGE,
) -> RolloutOutput:
    """Bring the cluster to the desired state, or raise OperationError.

    In `pulumi up`, Pulumi may have changed something, so the clients are tried even if the plan is
    empty. There, a difference that remains raises the error. Otherwise, it is in `failures`.
    """
    done: list[Step] = []
    clients = ClientWatch(desired, hosts)
    follow = partial(_follow_past_clients, planner, desired, hosts, done, clients)
    try:
        observation = await follow()
        if await wait_for_new_machines(observation, desired, hosts):
            observation = await follow()
        started = await wait_for_api_servers(started_api_servers(done), desired, hosts)
        for name, failure in started.items():
            if failure:  # it has the lines of the log, which the verdict lacks
                print_progress(f"{name}: {failure}")
        if not all(started.values()):  # only a ready API server shows kubeadm's ConfigMap
            observation = await follow()
    except NotHealthyError as error:
        await _add_fix_of_next_run(error, desired, hosts)
        raise
    if done or request is Request.UP or is_check_due(observation, desired):
        observation = await clients.require_working(observation, done)
    reminders = (
        *endpoint_reminders(done, observation, desired),
        *missing_name_warnings(observation, desired),
        *config_map_reminders(done, observation, desired),
        *([left_out_warning(observation, desired)] if observation.unreachable else ()),
    )
    linked = await with_links(observation, desired, hosts)
    # The command already reported the rejected clients before the first restart.
    inspected = await with_inspections(linked, desired, hosts, rejected=False, writes=True)
    verdict = judge_cluster(inspected, desired)
    failures = verdict.failures(request)
    if failures and request is Request.UP:
        raise _difference_error(failures, desired)
    warnings = (*verdict.findings, *reminders)
    for warning in warnings:
        warn(str(warning))
    paused = paused_in(planner(observation, desired))
    note_rollout(observation, desired, is_paused=bool(paused))
    if paused:
        print_progress(pause_message(desired, paused))
    print_progress(verdict_text(verdict, desired))
    return replace(
        rollout_result(observation, desired, paused),
        done=[step.action for step in done],
        state=verdict.state,
        problems=verdict.problems or None,
        warnings=len(warnings),
        failures=failures or None,
    )


def _difference_error(failures: list[str], desired: Desired) -> OperationError:
    status = Command(arguments=("status",), stack=desired.stack)
    lines = "".join(f"\n  - {failure}" for failure in failures)
    problem = f"all steps are done, but {desired.cluster} is not as requested:{lines}\n"
    return OperationError(problem, fix_option(status, note="It shows what to repair."))


async def _follow_past_clients(
    planner: Planner, desired: Desired, hosts: Hosts, done: list[Step], clients: ClientWatch
) -> Observation:
    """Follow the plan. In a revocation, fail for a client host only after all others are updated.

    Until then, they are locked out.
    """
    try:
        return await follow_plan(
            planner, desired, hosts, done, reads_accounts=True, clients=clients
        )
    except ClientUpdateError as error:
        if not desired.revokes_clients:
            raise
        print_progress(f"{error.problem}\nThe revocation continues without {error.name}.")
        others = copy_with(desired, skipped_hosts=(*desired.skipped_hosts, error.name))
        await _follow_past_clients(planner, others, hosts, done, clients)
        raise


def rollout_result(
    observation: Observation, desired: Desired, paused: tuple[str, ...] = ()
) -> RolloutOutput:
    """Build the rollout's output: cluster and member IDs, and paused or unreachable members."""
    [cluster_id] = {identity.cluster_id for identity in observation.identities.values()}
    members = {name: identity.member_id for name, identity in observation.identities.items()}
    members |= {
        one.name: one.id
        for one in observation.member_list
        if one.name in observation.why_unreachable
    }
    return RolloutOutput(
        cluster_id=cluster_id,
        members=members,
        waiting=paused,
        left_out=sorted(observation.why_unreachable),
        client_hosts=delivered_hosts(observation.known_client_hosts, desired),
    )


async def _add_fix_of_next_run(error: NotHealthyError, desired: Desired, hosts: Hosts) -> None:
    """Extend `error` with the fixes that concern the whole cluster, such as a restore.

    Repairing single members may not bring quorum back. If none of the error's health issues has a
    fix, plan again and add the refusal that the next run would get. If that run would not be
    refused, add the refusal for damaged member data, if any: the run would only retry the failed
    change.
    """
    if not error.issues:
        return
    observation = await with_links(await observe_with_votes(desired, hosts), desired, hosts)
    if not any(issue.fix for issue in error.issues):
        observation = await with_inspections(observation, desired, hosts, rejected=False)
        next_plan = plan(observation, desired)
        obstacle = (
            next_plan if isinstance(next_plan, Refusal) else refuse_damaged(observation, desired)
        )
        if obstacle:
            refusal = with_quorum_repair(obstacle, observation, desired).error()
            error.reword((*error.parts, *refusal.parts), *refusal.fix)
            error.issues = refusal.issues
            return
    if observation.identities:
        more = (*restore_options(observation, desired), *_options_to_start_over(desired))
        error.reword(error.parts, *error.fix, *more)


def _options_to_start_over(desired: Desired) -> Fix:
    """Return the option to destroy a new cluster whose first run has never finished.

    The stack then has no record of a destroy that was interrupted after it had deleted the CAs.
    """
    if desired.known_cluster or desired.adopt or desired.restored_cluster:
        return ()
    when = "you have begun a destroy, and no client has used the cluster"
    return (fix_option(DESTROY, when=when, loses_data=True),)
