"""The output of `status`, `plan`, `observe`, `report` and `logs`. These commands change nothing."""

import json

from etcd_cluster.operations.apply.reconcile import Planner
from etcd_cluster.operations.commands import page
from etcd_cluster.operations.commands.report.command import report_text
from etcd_cluster.operations.commands.shared.arguments import Answer, Arguments
from etcd_cluster.operations.commands.status.model import read_status
from etcd_cluster.operations.commands.status.table import status_table
from etcd_cluster.operations.commands.status.watch import watch_status
from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.plan.planner import plan
from etcd_cluster.operations.plan.steps import Refusal, plan_json
from etcd_cluster.operations.plan.summary import describe_cluster
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired

NOT_AS_DESIRED = 4  # exit code of `status`


async def answer(asked: Arguments, desired: Desired, hosts: Hosts) -> Answer:
    """The output and exit code of one of these commands."""
    match asked.command:
        case "status" if asked.watch:
            return await watch_status(asked, desired)
        case "status":
            current = await read_status(desired, hosts)
            if asked.html:
                page.write_page(asked.html, current)
            return Answer(
                current.model_dump_json(indent=2, by_alias=True)
                if asked.json
                else status_table(current),
                0 if current.as_desired else NOT_AS_DESIRED,
            )
        case "plan":
            return await planned(plan, asked, desired, hosts)
        case "observe":
            return Answer((await observe(desired, hosts)).model_dump_json(indent=2))
        case "report":
            return Answer(await report_text(asked.stack or "", asked.lines, desired, hosts))
        case _:
            lines = await hosts.run(
                asked.member or "", Script("logs", {"LINES_ASKED": str(asked.lines)})
            )
            return Answer(
                json.dumps(lines.splitlines(), indent=2) if asked.json else lines.rstrip()
            )


async def planned(planner: Planner, asked: Arguments, desired: Desired, hosts: Hosts) -> Answer:
    """The state of the cluster, and the steps or the refusal of this planner."""
    seen = await observe(desired, hosts)
    steps = planner(seen, desired)
    code = RefusalError.exit_code if isinstance(steps, Refusal) else 0
    if asked.json:
        return Answer(plan_json(steps), code)
    state = describe_cluster(seen, desired)
    lines = (
        [f"refused: {steps.words}"] if isinstance(steps, Refusal) else [str(step) for step in steps]
    )
    return Answer("\n".join([state, *(lines or ["nothing to change"])]), code)
