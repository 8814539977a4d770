"""What a run ends with: what was done, and what is true now."""

import textwrap
from collections.abc import Sequence

from etcd_cluster.operations.environments.edits import outer_edits
from etcd_cluster.operations.review.changes import Changes, removal_note
from etcd_cluster.operations.stack.recorded import RolloutOutput

WIDTH = 80  # Pulumi indents the entries of an output, and numbers them
MOST_LINES = 3  # of the keys, and of the steps


def result_lines(cluster: str, changes: Changes, run: RolloutOutput, status: str) -> list[str]:
    """`run` has no state if the cluster was not checked. `status` is the command that checks it."""
    lines = []
    if changes.is_first_run:
        lines.append(f"Done: the stack has the cluster {cluster}")
    else:
        lines += _listed("Changed", [edit.key for edit in outer_edits(changes.edits)])
        lines += _listed("Done", run.done or ())
    lines = lines or ["Done: no key has changed, and no member needed a step"]
    lines += textwrap.wrap(removal_note(changes), WIDTH)
    if run.waiting:
        lines.append(f"Paused: {', '.join(run.waiting)} wait for pause_after")
    if run.state is None:
        return [*lines, f"Now: not checked. Run: {status}"]
    lines.append(f"Now: {run.state}")
    if run.warnings:
        count = "1 warning" if run.warnings == 1 else f"{run.warnings} warnings"
        lines.append(f"Attention: {count} under Diagnostics. See also: {status}")
    return lines


def _listed(label: str, entries: Sequence[str]) -> list[str]:
    if not entries:
        return []
    return textwrap.wrap(
        f"{label}: {'; '.join(entries)}",
        WIDTH,
        subsequent_indent="  ",
        break_on_hyphens=False,
        max_lines=MOST_LINES,
        placeholder=f" ... ({len(entries)} in all)",
    )
