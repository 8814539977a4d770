"""The main loop: observe, plan, apply the first step, and repeat until the plan is empty."""

from itertools import count

from etcd_cluster.advice.actions import Command
from etcd_cluster.advice.errors import (
    ChangedError,
    NotHealthyError,
    OperationError,
    ScriptError,
    UnreachableError,
)
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.apply.accounts import explain_denial
from etcd_cluster.apply.causes import add_inspected_causes
from etcd_cluster.apply.client_hosts.watch import ClientWatch
from etcd_cluster.apply.client_ports import PortWatch
from etcd_cluster.apply.edits import EditNotice
from etcd_cluster.apply.history import note_change
from etcd_cluster.apply.interrupt import Interrupts
from etcd_cluster.apply.step import apply_step
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import typed_command
from etcd_cluster.local.progress import print_progress, shown_step
from etcd_cluster.observe.accounts import with_accounts
from etcd_cluster.observe.client_hosts.read import with_client_hosts
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.links import with_links
from etcd_cluster.observe.votes import with_votes
from etcd_cluster.observe.wait import not_healthy_error
from etcd_cluster.plan.accounts.reads import begins_unrelated, next_steps
from etcd_cluster.plan.accounts.steps import AccountStep
from etcd_cluster.plan.links import needs_links, unless_links_block
from etcd_cluster.plan.planner import Planner
from etcd_cluster.plan.preview.summary import (
    describe_cluster,
    describe_steps,
    health_summary,
)
from etcd_cluster.plan.repetition import repeated_step_error
from etcd_cluster.plan.restore.steps import PrepareRestore
from etcd_cluster.plan.rollout.pausing import as_planned
from etcd_cluster.plan.steps import Plan, Refusal, Start, Step, is_done
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import CHANGED
from etcd_cluster.state.accounts import ObservedAccounts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation

MAX_SURPRISES = 3  # how often the cluster may change unexpectedly during a run
SURPRISE_PAUSE = 2.0  # seconds until the next observation after such a change
# A run is limited to this many steps per member (including leaving ones), plus SPARE_STEPS. Each
# member can also change the endpoints of every client.
STEPS_PER_MEMBER = 10
STEPS_PER_CLIENT = 4
SPARE_STEPS = 8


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
        observation = await with_votes(observation, desired, hosts)
        peer_urls.update(entry.peer_url for entry in observation.member_list)
        if turn >= _most_turns(len(peer_urls), len(observation.known_client_hosts), done):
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
        if is_done(steps):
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
        await _note_in_history(steps, observation, desired)
        try:
            kept = observation.authentication if begins_unrelated(steps) else None
            held = as_planned(steps, observation, desired)
            observation = await _apply_steps(
                next_steps(steps), observation, held, hosts, interrupts, done=done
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


async def _note_in_history(steps: Plan, observation: Observation, desired: Desired) -> None:
    if not isinstance(steps[0], PrepareRestore):  # the user can still decline that restore
        await note_change([step.action for step in steps], observation, desired)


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
    if observation.known_broken_links:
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
