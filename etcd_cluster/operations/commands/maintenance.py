"""`defrag`, `free-space` and `reboot`: work on one member at a time, while the others serve the clients."""

import json
from collections.abc import Sequence
from functools import partial

from etcd_cluster.operations.apply.reconcile import follow_plan
from etcd_cluster.operations.commands import space_texts
from etcd_cluster.operations.commands.shared.arguments import Answer, Arguments
from etcd_cluster.operations.commands.show import planned
from etcd_cluster.operations.errors import (
    OperationError,
    RefusalError,
    ScriptError,
    UnreachableError,
)
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.observe.usage import Usage, read_usage
from etcd_cluster.operations.plan.maintenance import (
    plan_defrag,
    plan_free_space,
    plan_reboot,
    remaining_members,
)
from etcd_cluster.operations.plan.maintenance_steps import Reboot
from etcd_cluster.operations.plan.steps import Step
from etcd_cluster.operations.plan.stop import SMALL_CLUSTER
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.sentences import problem_with_fix
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, Again, Command, Way, way
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.space import database_sizes

PLANS = {"defrag": plan_defrag, "free-space": plan_free_space, "reboot": plan_reboot}


async def answer(asked: Arguments, desired: Desired, hosts: Hosts) -> Answer:
    """The output and exit code of one of these commands."""
    names = asked.members or tuple(target.name for target in desired.members)
    done: list[Step] = []
    planner = partial(PLANS[asked.command], names=names, done=done)
    if asked.command == "reboot" and len(desired.members) <= SMALL_CLUSTER and not asked.yes:
        raise RefusalError(
            f"{desired.cluster} has fewer than three members, so it has no quorum while a host reboots",
            way(Again(add=("--yes",)), when="you accept this"),
        )
    if asked.dry_run:
        return await planned(planner, asked, desired, hosts)
    if asked.command == "reboot":
        try:
            await follow_plan(planner, desired, hosts, done)
        except OperationError as error:
            _continue_with_the_rest(error, names, done, desired)
            raise
        return _rebooted(asked, done, desired)
    if len(desired.members) == 1:
        print_progress(
            f"{desired.cluster} has only one member, so all clients wait while it is defragmented"
        )
    before = database_sizes(await observe(desired, hosts))
    seen = await follow_plan(planner, desired, hosts, done)
    result = space_texts.SpaceResult(desired, {name: before.get(name) for name in names}, seen)
    if asked.command == "defrag":
        return space_texts.defragmented(result, as_json=asked.json)
    return space_texts.freed(result, await _usage(seen, desired, hosts), as_json=asked.json)


async def _usage(seen: Observation, desired: Desired, hosts: Hosts) -> Usage | None:
    """The keys, read from a follower. None after an error, which must not hide the result of the command."""
    name = min(seen.hosts, key=lambda host: host.is_leader).name
    print_progress(f"reading which keys fill the database of {name}")
    try:
        return await read_usage(name, desired.member(name).loopback_client_url, hosts)
    except (ScriptError, UnreachableError) as error:
        print_progress(f"the keys were not read: {error}")
        return None


def _rebooted(asked: Arguments, done: Sequence[Step], desired: Desired) -> Answer:
    names = [step.members[0] for step in done if isinstance(step, Reboot)]
    words = f"{desired.cluster}: all members are healthy after the reboot of {', '.join(names)}"
    return Answer(json.dumps({"rebooted": names}, indent=2) if asked.json else words)


def _continue_with_the_rest(
    error: OperationError, names: Sequence[str], done: Sequence[Step], desired: Desired
) -> None:
    """Changes the advice of the error: the same command would reboot the hosts again that are done."""
    left = remaining_members(Reboot, names, done)
    if len(left) in {0, len(names)}:
        return
    accepted = ("--yes",) if len(desired.members) <= SMALL_CLUSTER else ()
    rest = Command(arguments=("reboot", *left, *accepted), stack=desired.stack)

    def with_rest(one: Way) -> Way:
        return one.model_copy(
            update={"actions": tuple(rest if action == AGAIN else action for action in one.actions)}
        )

    rebooted = ", ".join(sorted({*names} - {*left}))
    error.problem = f"{error.problem.rstrip()}\nThe reboot of {rebooted} is done."
    error.fix = tuple(map(with_rest, error.fix)) or (way(rest, when="the cause has ended"),)
    error.args = (problem_with_fix(error.problem, error.fix),)
