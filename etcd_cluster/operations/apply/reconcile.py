"""Observes the cluster, plans, does the first step, and repeats this until the plan is empty."""

import json
from collections.abc import Callable
from itertools import count

from etcd_cluster.operations.apply.interrupt import Interrupts
from etcd_cluster.operations.apply.step import apply_step
from etcd_cluster.operations.errors import (
    ChangedError,
    NotHealthyError,
    OperationError,
    ScriptError,
    UnreachableError,
)
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.plan.planner import plan
from etcd_cluster.operations.plan.restore.endpoints import endpoint_reminders
from etcd_cluster.operations.plan.steps import Pause, Plan, Refusal, Step
from etcd_cluster.operations.plan.summary import (
    describe_cluster,
    describe_steps,
    pause_message,
    warnings,
)
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import CHANGED
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation

MAX_SURPRISES = (
    3  # how often the cluster may change unexpectedly during a run before this is an error
)
SURPRISE_PAUSE = 2.0  # seconds until the next observation after such a change
ENDLESS = "the plan is not empty after more steps than a change needs. Run the command again, and report this bug."
EACH, MORE = (
    4,
    8,
)  # the most steps of a run: EACH for every member, leaving members included, and MORE


Planner = Callable[[Observation, Desired], Plan | Refusal]


async def converge(
    desired: Desired, hosts: Hosts, warn: Callable[[str], None] = print_progress
) -> str:
    """The IDs of the changed cluster as JSON; an OperationError has the reason if the cluster cannot be changed."""
    done: list[Step] = []
    try:
        seen = await follow_plan(plan, desired, hosts, done)
    except NotHealthyError as error:
        raise await _with_way_out(error, desired, hosts) from None
    for warning in (*warnings(seen, desired), *endpoint_reminders(done, seen, desired)):
        warn(warning)
    paused = tuple(
        name for step in plan(seen, desired) if isinstance(step, Pause) for name in step.members
    )
    size = len(desired.members)
    members = (
        f"all {size} members are healthy and match"
        if size > 1
        else "the member is healthy and matches"
    )
    healthy = f"{desired.cluster}: {members} the configuration"
    print_progress(pause_message(desired, paused) if paused else healthy)
    return outcome_json(seen, desired, paused)


async def _with_way_out(error: NotHealthyError, desired: Desired, hosts: Hosts) -> NotHealthyError:
    """If no member has a fix, the cause may be in the whole cluster. Then the next run is refused, and has the fix."""
    if not error.issues or any(issue.fix for issue in error.issues):
        return error
    refusal = plan(await observe(desired, hosts), desired)
    if not isinstance(refusal, Refusal):
        return error
    now = refusal.error()
    return NotHealthyError(f"{error.problem.rstrip()}\n{now.problem}", *now.fix, issues=now.issues)


async def follow_plan(
    planner: Planner, desired: Desired, hosts: Hosts, done: list[Step] | None = None
) -> Observation:
    """The last observation, when the plan is empty; an OperationError has the reason if a step cannot be done.

    Each finished step is added to `done`.
    """
    interrupts = Interrupts(hosts, desired.limits.whole)
    with interrupts.handled():
        return await _follow(planner, desired, hosts, interrupts, [] if done is None else done)


async def _follow(
    planner: Planner, desired: Desired, hosts: Hosts, interrupts: Interrupts, done: list[Step]
) -> Observation:
    surprises, started, seen = 0, False, None
    known = {member.peer_url for member in desired.voters}
    with interrupts.idle():
        await hosts.lock(target.name for target in desired.members if target.name in hosts.names)
    for turn in count():
        seen = seen or await observe(desired, hosts)
        known |= {entry.peer_url for entry in seen.entries or ()}
        if turn >= EACH * len(known) + MORE:
            break
        steps = planner(seen, desired)
        if isinstance(steps, Refusal):
            surprises += 1
            if not started or surprises > MAX_SURPRISES:
                raise steps.error()
            seen = await _again(
                desired, hosts
            )  # a single missing answer must not leave the change unfinished
            continue
        if not steps or isinstance(steps[0], Pause):
            return seen
        if not turn:
            _announce(steps, seen, desired)
        interrupts.between_steps()
        with interrupts.idle():
            if await hosts.lock(seen.reached):
                seen = None  # another run may have changed these hosts after the observation
                continue
        print_progress(str(steps[0]))
        started = True
        try:
            seen = await apply_step(steps[0], seen, desired, hosts)
            done.append(steps[0])
        except (UnreachableError, ScriptError, ChangedError) as error:
            surprises += 1
            if surprises > MAX_SURPRISES or not _changed(error):
                raise
            print_progress(
                f"{error.cause if isinstance(error, ChangedError) else error}; checking the cluster again"
            )
            seen = await _again(
                desired, hosts
            )  # never repeat a step without a new observation: it may be done
    raise NotHealthyError(f"{desired.cluster}: {ENDLESS}")


def _announce(steps: Plan, seen: Observation, desired: Desired) -> None:
    print_progress(describe_cluster(seen, desired))
    print_progress(f"plan: {describe_steps(steps, len(desired.members))}")


async def _again(desired: Desired, hosts: Hosts) -> Observation:
    await hosts.sleep(SURPRISE_PAUSE)
    return await observe(desired, hosts)


def _changed(error: OperationError) -> bool:
    return not isinstance(error, ScriptError) or error.code == CHANGED or error.retryable


def outcome_json(seen: Observation, desired: Desired, paused: tuple[str, ...] = ()) -> str:
    """The IDs of the cluster and its members, which never change, and the members that wait for `pause_after`."""
    identities = {host.name: host.identity for host in seen.hosts if host.identity}
    [cluster_id] = {identity.cluster_id for identity in identities.values()}
    members = {target.name: identities[target.name].member_id for target in desired.members}
    return json.dumps(
        {"cluster_id": cluster_id, "members": members, "waiting": paused}, sort_keys=True
    )
