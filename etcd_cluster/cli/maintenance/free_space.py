"""`free-space`: repairs a full database, and shows which keys fill it."""

from dataclasses import dataclass
from functools import partial
from typing import Any

from etcd_cluster.advice.actions import AGAIN, UP, ByHand
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.cli.maintenance.options import MaintenanceOptions
from etcd_cluster.cli.plan import show_steps
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
    Unfinished,
)
from etcd_cluster.cli.shared.interruption import InterruptionOptions
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.common.units import size_text
from etcd_cluster.local.tables import draw_table
from etcd_cluster.observe.usage import Usage
from etcd_cluster.plan.maintenance.planner import plan_free_space
from etcd_cluster.plan.refusals import raise_quota_action
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.space import NEAR_QUOTA, database_sizes
from etcd_cluster.workflows.maintenance.space import SpaceResult, shrink_databases, try_read_usage

ROWS = 10  # the number of prefixes in the table. The JSON lists all of them
DELETE_KEYS = ByHand(task="delete_keys", text="delete keys that you do not need")


@dataclass(frozen=True, kw_only=True)
class FreeSpaceOptions(InterruptionOptions, MaintenanceOptions):
    """The options of `free-space`."""


async def free_space(options: FreeSpaceOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Compact and defragment etcd, and report its sizes. Exit with code 3 if an alarm remains."""
    desired = options.with_consent(desired)
    done: list[Step] = []
    planner = partial(plan_free_space, names=desired.names, done=done)
    if options.dry_run:
        return await show_steps(planner, options, desired, hosts)
    result = await shrink_databases(planner, done, desired.names, desired, hosts)
    usage = await try_read_usage(result.observation, desired, hosts)
    code = RefusalError.exit_code if result.has_alarm else 0
    if options.json:
        return Answer.of_json(_result_json(result, usage), code)
    parts = [str(result)]
    if usage and usage.shares:
        parts.append(_usage_table(usage))
    return Answer("\n\n".join([*parts, _conclusion(result)]), code)


def _result_json(result: SpaceResult, usage: Usage | None) -> dict[str, Any]:
    values = result.as_json
    if usage:
        values["prefixes"] = [
            {
                "prefix": prefix,
                "keys": share.keys,
                "size": share.size,
                "estimated": bool(share.skipped),
            }
            for prefix, share in usage.shares.items()
        ]
        values["unread_keys"] = usage.unread
    return values


def _usage_table(usage: Usage) -> str:
    rows = []
    for prefix, share in list(usage.shares.items())[:ROWS]:
        about = "about " if share.skipped else ""
        rows.append((prefix or "(no prefix)", str(share.keys), about + size_text(share.size)))
    others = list(usage.shares.values())[ROWS:]
    if others:
        keys = sum(share.keys for share in others)
        size = sum(share.size for share in others)
        rows.append(("(all others)", str(keys), size_text(size)))
    if usage.unread:
        rows.append(("(not read)", str(usage.unread), size_text(None)))
    return draw_table("keys that fill the database:", ("prefix", "keys", "size"), rows)


def _conclusion(result: SpaceResult) -> str:
    size = max(database_sizes(result.observation).values())
    share = size / result.desired.preflight.quota
    accepts = "still accepts no" if result.has_alarm else "accepts"
    text = (
        f"{result.desired.cluster} {accepts} writes. "
        f"Without previous values, its database needs {int(share * 100)} % of settings.quota."
    )
    more_room = (fix_option(raise_quota_action(size), UP), fix_option(DELETE_KEYS, AGAIN))
    return wrap_text(problem_with_fix(text, more_room if share >= NEAR_QUOTA else ()))


COMMAND = Subcommand(
    name="free-space",
    group=CommandGroup.CHANGE,
    summary=(
        "repair a full database: save a snapshot, compact, defragment and disarm the alarm; "
        "shows what fills it"
    ),
    example="--stack production",
    changes=Scope.CLUSTER,
    # `pulumi up`, which undoes a destroy, can need this repair first.
    allowed_during=Unfinished.DESTROY,
    options=FreeSpaceOptions,
    action=OnHosts(free_space),
    detaches=True,
)
