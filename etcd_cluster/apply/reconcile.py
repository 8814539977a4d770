"""The main loop: observe, plan, apply the first step, and repeat until the plan is empty."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from itertools import count

from etcd_cluster.advice.errors import (
    ChangedError,
    ClientUpdateError,
    NotHealthyError,
    OperationError,
    ScriptError,
    UnreachableError,
)
from etcd_cluster.advice.fixes import Command, fix_option
from etcd_cluster.apply.accounts import explain_denial
from etcd_cluster.apply.causes import add_inspected_causes
from etcd_cluster.apply.client_hosts.waits import (
    started_api_servers,
    wait_for_api_servers,
    wait_for_new_machines,
)
from etcd_cluster.apply.client_hosts.watch import ClientWatch
from etcd_cluster.apply.client_ports import PortWatch
from etcd_cluster.apply.edits import EditNotice
from etcd_cluster.apply.interrupt import Interrupts
from etcd_cluster.apply.step import apply_step
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import typed_command
from etcd_cluster.local.progress import print_progress, shown_step
from etcd_cluster.observe.accounts import with_accounts
from etcd_cluster.observe.client_hosts.read import with_client_hosts
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.findings import with_inspections
from etcd_cluster.observe.links import with_links
from etcd_cluster.observe.vms import with_vm_states
from etcd_cluster.observe.wait import not_healthy_error
from etcd_cluster.plan.accounts.order import watch_reminders
from etcd_cluster.plan.accounts.reads import begins_unrelated, next_steps
from etcd_cluster.plan.accounts.steps import AccountStep
from etcd_cluster.plan.client_hosts.kubeadm_config import config_map_reminders
from etcd_cluster.plan.findings.verdict import judge_cluster, verdict_text
from etcd_cluster.plan.links import needs_links, unless_links_block
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.preview.summary import (
    describe_cluster,
    describe_steps,
    health_summary,
    pause_message,
)
from etcd_cluster.plan.repetition import repeated_step_error
from etcd_cluster.plan.restore.endpoints import endpoint_reminders
from etcd_cluster.plan.rollout.rollout import refuse_damaged
from etcd_cluster.plan.steps import Pause, Plan, Refusal, Start, Step
from etcd_cluster.plan.unreachable import left_out_warning, with_quorum_repair
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import CHANGED
from etcd_cluster.state.accounts import ObservedAccounts
from etcd_cluster.state.client_hosts.endpoints import missing_name_warnings
from etcd_cluster.state.client_hosts.hosts import delivered_hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.recorded import RolloutOutput

MAX_SURPRISES = 3  # how often the cluster may change unexpectedly during a run
SURPRISE_PAUSE = 2.0  # seconds until the next observation after such a change
# A run is limited to this many steps per member (including leaving ones), plus SPARE_STEPS. Each
# member can also change the endpoints of every client.
STEPS_PER_MEMBER = 10
STEPS_PER_CLIENT = 4
SPARE_STEPS = 8

Planner = Callable[[Observation, Desired], Plan | Refusal]


async def converge(
    desired: Desired,
    hosts: Hosts,
    warn: Callable[[str], None] = print_progress,
    planner: Planner = plan,
    *,
    is_new: bool = False,
    is_edited: bool = False,
) -> RolloutOutput:
    """Bring the cluster to the desired state, or raise OperationError.

    `is_new` means that no client has used the cluster yet. `is_edited` means that Pulumi may have
    changed something, so that the clients must be tried even if the plan is empty.
    """
    done: list[Step] = []
    clients = ClientWatch(desired, hosts)
    follow = partial(_follow_past_clients, planner, desired, hosts, done, clients)
    try:
        observation = await follow()
        if await wait_for_new_machines(observation, desired, hosts):
            observation = await follow()
        started = await wait_for_api_servers(started_api_servers(done), desired, hosts)
        if not all(started.values()):  # only a ready API server shows kubeadm's ConfigMap
            observation = await follow()
    except NotHealthyError as error:
        await _add_fix_of_next_run(error, desired, hosts)
        raise
    if done or is_edited or observation.has_failed_client:
        observation = await clients.require_working(observation, done)
    reminders = (
        *endpoint_reminders(done, observation, desired),
        *missing_name_warnings(observation, desired),
        *config_map_reminders(done, observation, desired),
        *(() if is_new else watch_reminders(done)),
        *([left_out_warning(observation, desired)] if observation.unreachable else ()),
    )
    linked = await with_links(observation, desired, hosts)
    # The command already reported the rejected clients before the first restart.
    inspected = await with_inspections(linked, desired, hosts, rejected=False)
    verdict = judge_cluster(inspected, desired)
    warnings = (*verdict.findings, *reminders)
    for warning in warnings:
        warn(str(warning))
    pauses = [step for step in planner(observation, desired) if isinstance(step, Pause)]
    paused = tuple(name for pause in pauses for name in pause.members)
    if paused:
        print_progress(pause_message(desired, paused))
    print_progress(verdict_text(verdict, desired))
    return replace(
        rollout_result(observation, desired, paused),
        done=[step.action for step in done],
        state=verdict.state,
        problems=verdict.problems or None,
        warnings=len(warnings),
    )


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
        client_hosts=delivered_hosts(observation.client_hosts, desired),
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
    observation = await with_links(await observe(desired, hosts), desired, hosts)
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
        error.reword(error.parts, *error.fix, *restore_options(observation, desired))


async def follow_plan(
    planner: Planner,
    desired: Desired,
    hosts: Hosts,
    done: list[Step] | None = None,
    *,
    reads_accounts: bool = False,
    clients: ClientWatch | None = None,
) -> Observation:
    """Apply steps until the plan is empty, and return the last observation.

    Each finished step is appended to `done`. A failed step raises OperationError. The planner sees
    etcd's users only if `reads_accounts` is set. `clients` learns which clients work before a step.
    """
    if done is None:
        done = []
    interrupts = Interrupts(hosts, desired.limits.whole)
    with interrupts.handled():
        try:
            return await _do_steps(
                planner,
                desired,
                hosts,
                interrupts,
                done,
                reads_accounts=reads_accounts,
                clients=clients,
            )
        except OperationError as error:
            await add_inspected_causes(error, desired, hosts)
            raise


async def _do_steps(
    planner: Planner,
    desired: Desired,
    hosts: Hosts,
    interrupts: Interrupts,
    done: list[Step],
    *,
    reads_accounts: bool,
    clients: ClientWatch | None,
) -> Observation:
    observation: Observation | None = None
    accounts: ObservedAccounts | None = None  # from an earlier turn, if still valid
    has_begun = False
    surprises = 0
    ports = PortWatch(desired, hosts)
    edits = EditNotice(desired, hosts)
    peer_urls = {member.peer_url for member in desired.voters}
    for turn in count():
        observation = await with_client_hosts(
            observation or await observe(desired, hosts), desired, hosts
        )
        observation = await with_vm_states(observation, desired)
        peer_urls.update(entry.peer_url for entry in observation.member_list)
        if turn >= _most_turns(len(peer_urls), len(observation.client_hosts), done):
            break

        observation = (
            await _with_users(observation, accounts, planner, desired, hosts)
            if reads_accounts
            else observation
        )
        accounts = None
        observation, planned = await _plan_with_links(planner, observation, desired, hosts)
        planned = await ports.unless_worse(planned, observation)
        steps = _steps_or_error(planned, done, observation, desired)
        if isinstance(steps, OperationError):
            surprises += 1
            if not has_begun or surprises > MAX_SURPRISES:
                raise steps
            # A single missing or late answer must not leave the change unfinished.
            observation = await _observe_after_pause(desired, hosts)
            continue
        if not steps or isinstance(steps[0], Pause):
            return observation
        if turn == 0:
            _announce_plan(steps, observation, desired)
        await edits.announce(steps, observation)

        interrupts.between_steps()
        with interrupts.idle():
            has_new_locks = await hosts.lock(observation.reached)
        # Another run may have changed these hosts after the observation, or time has passed.
        if has_new_locks or (clients and await clients.note_working(observation)):
            observation = None
            continue

        has_begun = True
        try:
            kept = observation.authentication if begins_unrelated(steps) else None
            observation = await _apply_steps(
                next_steps(steps), observation, desired, hosts, interrupts, done=done
            )
            accounts = kept
        except (UnreachableError, ScriptError, ChangedError) as error:
            surprises += 1
            if surprises > MAX_SURPRISES or not _is_surprise(error):
                raise explain_denial(error, steps[0], desired) from None
            _announce_surprise(error)
            # Never repeat a step without a new observation: it may have succeeded.
            observation = await _observe_after_pause(desired, hosts)
    raise NotHealthyError(
        f"{desired.cluster}: the plan is not empty after more steps than a change needs.\n"
        f"Run {typed_command()} again, and report this bug."
    )


def _most_turns(members: int, client_hosts: int, done: list[Step]) -> int:
    """Return after how many turns the loop gives up. Changes of users and roles do not count."""
    account_steps = {step for step in done if isinstance(step, AccountStep)}
    per_member = STEPS_PER_MEMBER + STEPS_PER_CLIENT * client_hosts
    return members * per_member + SPARE_STEPS + len(account_steps)


async def _with_users(
    observation: Observation,
    earlier: ObservedAccounts | None,
    planner: Planner,
    desired: Desired,
    hosts: Hosts,
) -> Observation:
    """Add etcd's users to the observation. Reuse `earlier` if the next step does not need them."""
    if earlier and earlier.accounts:
        assumed = copy_with(observation, authentication=earlier)
        if begins_unrelated(planner(assumed, desired)):
            return assumed
    return await with_accounts(observation, desired, hosts)


async def _apply_steps(
    steps: Plan,
    observation: Observation,
    desired: Desired,
    hosts: Hosts,
    interrupts: Interrupts,
    *,
    done: list[Step],
) -> Observation | None:
    """Apply the steps in order. Return the cluster's new state if the last step observed it."""
    after = None
    for step in steps:
        interrupts.between_steps()
        with shown_step(str(step), step.action):
            after = await apply_step(step, observation, desired, hosts)
        done.append(step)
    return after


def _steps_or_error(
    planned: Plan | Refusal, done: list[Step], observation: Observation, desired: Desired
) -> Plan | OperationError:
    """Return the plan, or an error if it is a Refusal or repeats a one-time step in `done`."""
    if isinstance(planned, Refusal):
        error = planned.error()
        error.state = f"{desired.cluster}: {health_summary(observation, desired)}"
        return error
    if planned and (problem := repeated_step_error(planned[0], done)):
        if isinstance(planned[0], Start):
            return not_healthy_error(problem, health_issues(observation, desired))
        status = Command(arguments=("status",), stack=desired.stack)
        fix = fix_option(status, note="It shows what to repair.")
        return NotHealthyError(f"{problem}\n{describe_cluster(observation, desired)}\n", fix)
    return planned


async def _plan_with_links(
    planner: Planner, observation: Observation, desired: Desired, hosts: Hosts
) -> tuple[Observation, Plan | Refusal]:
    """Return the observation and its plan, testing peer links only if the plan depends on them."""
    planned = planner(observation, desired)
    if needs_links(planned):
        observation = await with_links(observation, desired, hosts)
    if observation.broken_links:
        planned = unless_links_block(planner(observation, desired), observation)
    return observation, planned


def _announce_plan(steps: Plan, observation: Observation, desired: Desired) -> None:
    print_progress(describe_cluster(observation, desired))
    print_progress(f"plan: {describe_steps(steps, len(desired.members)).line}")


def _announce_surprise(error: OperationError) -> None:
    cause = error.cause if isinstance(error, ChangedError) else error
    print_progress(f"{cause}; checking the cluster again")


def _is_surprise(error: OperationError) -> bool:
    """Return whether the step failed because the cluster changed, so that a new plan may help."""
    if isinstance(error, ScriptError):
        return error.code == CHANGED or error.retryable
    return True


async def _observe_after_pause(desired: Desired, hosts: Hosts) -> Observation:
    await hosts.sleep(SURPRISE_PAUSE)
    return await observe(desired, hosts)
