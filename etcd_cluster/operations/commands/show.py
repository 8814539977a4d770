"""The output of `status`, `plan`, `observe`, `report` and `logs`. These commands change nothing."""

import json

from etcd_cluster.operations.apply.reconcile import Planner
from etcd_cluster.operations.commands import page
from etcd_cluster.operations.commands.arguments import Answer, Arguments
from etcd_cluster.operations.commands.report import report
from etcd_cluster.operations.commands.status import status
from etcd_cluster.operations.commands.table import table
from etcd_cluster.operations.commands.watch import watch
from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.plan.planner import plan
from etcd_cluster.operations.plan.steps import Refusal, printed
from etcd_cluster.operations.plan.summary import described
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired

NOT_AS_DESIRED = 4  # exit code of `status`


async def answer(asked: Arguments, desired: Desired, hosts: Hosts) -> Answer:
    """The output and exit code of one of these commands."""
    match asked.command:
        case "status" if asked.watch:
            return await watch(asked, desired)
        case "status":
            current = await status(desired, hosts)
            if asked.html:
                page.write(asked.html, current)
            return Answer(
                current.model_dump_json(indent=2, by_alias=True) if asked.json else table(current),
                0 if current.as_desired else NOT_AS_DESIRED,
            )
        case "plan":
            return await planned(plan, asked, desired, hosts)
        case "observe":
            return Answer((await observe(desired, hosts)).model_dump_json(indent=2))
        case "report":
            return Answer(await report(asked.stack or "", asked.lines, desired, hosts))
        case _:
            lines = await hosts.run(asked.member or "", Script("logs", {"LINES_ASKED": str(asked.lines)}))
            return Answer(json.dumps(lines.splitlines(), indent=2) if asked.json else lines.rstrip())


async def planned(planner: Planner, asked: Arguments, desired: Desired, hosts: Hosts) -> Answer:
    """The state of the cluster, and the steps or the refusal of this planner."""
    seen = await observe(desired, hosts)
    steps = planner(seen, desired)
    code = RefusalError.exit_code if isinstance(steps, Refusal) else 0
    if asked.json:
        return Answer(printed(steps), code)
    state = described(seen, desired)
    lines = [f"refused: {steps.words}"] if isinstance(steps, Refusal) else [str(step) for step in steps]
    return Answer("\n".join([state, *(lines or ["nothing to change"])]), code)
