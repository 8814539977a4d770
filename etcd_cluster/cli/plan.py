"""`plan`: shows the steps that `converge` would apply."""

import asyncio

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.observe.accounts import with_accounts
from etcd_cluster.observe.client_hosts.read import observe_with_clients
from etcd_cluster.plan.planner import Planner, plan
from etcd_cluster.plan.preview.plan_text import NOTHING_TO_CHANGE
from etcd_cluster.plan.preview.summary import describe_cluster
from etcd_cluster.plan.steps import Plan, Refusal, plan_json
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.status.edits import WaitingEdits, read_edits


class PlanOptions(CommandOptions):
    """The options of `plan`."""

    @property
    def reads_stack_once(self) -> bool:
        """True, because `plan` changes nothing and checks the hosts only once."""
        return True


async def show_plan(options: CommandOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Return the steps that `converge` would apply, and list unapplied configuration edits."""
    observation, edits = await asyncio.gather(
        _observe(desired, hosts), asyncio.to_thread(read_edits, options.stack, desired)
    )
    state = describe_cluster(observation, desired)
    return _answer(plan(observation, desired), options, state, edits)


async def show_steps(
    planner: Planner, options: CommandOptions, desired: Desired, hosts: Hosts
) -> Answer:
    """Return a summary of the cluster, followed by the planner's steps or its refusal."""
    observation = await _observe(desired, hosts)
    state = describe_cluster(observation, desired)
    return _answer(planner(observation, desired), options, state, WaitingEdits())


async def _observe(desired: Desired, hosts: Hosts) -> Observation:
    return await with_accounts(await observe_with_clients(desired, hosts), desired, hosts)


def _answer(
    steps: Plan | Refusal, options: CommandOptions, state: str, edits: WaitingEdits
) -> Answer:
    code = RefusalError.exit_code if isinstance(steps, Refusal) else 0
    if options.json:
        return Answer.of_json(plan_json(steps) | _edits_json(edits), code)
    planned = [f"refused: {steps.message}"] if isinstance(steps, Refusal) else map(str, steps)
    lines = [*planned, *edits.lines] or [NOTHING_TO_CHANGE]
    return Answer(wrap_text("\n".join([state, *lines])), code)


def _edits_json(edits: WaitingEdits) -> dict[str, object]:
    if not edits.lines:
        return {}
    return {
        "edits": edits.keys,
        "configuration_errors": edits.errors,
        "edits_not_checked": edits.not_checked,
    }


COMMAND = Subcommand(
    name="plan",
    group=CommandGroup.LOOK,
    summary="show the steps that `converge` would do, or why it refuses; changes nothing",
    example="--json --stack production",
    changes=Scope.NOTHING,
    options=PlanOptions,
    action=OnHosts(show_plan, with_clients=True),
)
