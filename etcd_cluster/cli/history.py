"""`history`: shows who has changed the cluster, and how."""

from datetime import UTC

from etcd_cluster.advice.actions import AGAIN, BringBack
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.cli.shared.declaration import CommandGroup, Scope, Subcommand
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.names import group_by_text
from etcd_cluster.local.progress import print_progress
from etcd_cluster.local.tables import draw_table
from etcd_cluster.observe.history import read_history
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.history import HistoryEntry

COLUMNS = ("time (UTC)", "who", "command", "result", "changes")


async def show_history(options: CommandOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Return the runs that the reachable hosts have recorded, as a table or as JSON."""
    entries, unread = await read_history(desired.names, hosts, desired.limits.observe)
    reasons = "; ".join(group_by_text(sorted(unread.items())))
    if len(unread) == len(desired.names):
        raise OperationError(
            f"the history is on the hosts of the members, and none was read: {reasons}.",
            fix_option(BringBack(members=desired.names), AGAIN),
        )
    if unread:
        print_progress(f"warning: the history of these hosts was not read: {reasons}")
    if options.json:
        return Answer.of_json([entry.model_dump(mode="json") for entry in entries])
    title = f"history of {desired.cluster}:" if entries else f"{desired.cluster} has no history yet"
    return Answer(draw_table(title, COLUMNS, [_row(entry) for entry in entries]))


def _row(entry: HistoryEntry) -> tuple[str, ...]:
    changes = {
        "edited": ", ".join(entry.edits),
        "promotion.override": entry.override,
        "source": entry.source,
        "planned" if entry.result == "not finished" else "done": "; ".join(entry.steps),
    }
    return (
        f"{entry.time.astimezone(UTC):%Y-%m-%d %H:%M}",
        f"{entry.operator}@{entry.machine}",
        entry.command,
        entry.result,
        "\n".join(f"{label}: {text}" for label, text in changes.items() if text),
    )


COMMAND = Subcommand(
    name="history",
    group=CommandGroup.LOOK,
    summary="show who has changed the cluster, when, and with which result",
    example="--stack production",
    changes=Scope.NOTHING,
    options=CommandOptions,
    action=OnHosts(show_history),
)
