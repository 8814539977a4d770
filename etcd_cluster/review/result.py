"""Formats the summary at the end of a run: what was done, and the resulting state."""

import textwrap
from collections.abc import Iterator, Sequence

from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.environments.edits import outer_edits
from etcd_cluster.review.changes import Changes, removal_note
from etcd_cluster.state.recorded import RolloutOutput

WIDTH = 80  # Pulumi indents its messages
LONGEST = 3 * WIDTH  # characters in the list of keys, and in the list of steps


def result_lines(cluster: str, changes: Changes, run: RolloutOutput, status: str) -> list[str]:
    """Return the four summary lines of a `pulumi up`: Changed, Done, Now and Attention.

    The number is fixed, because Pulumi diffs them against those of the last run. `status` is the
    command that checks the cluster.
    """
    if changes.is_first_run:
        changed = "new stack"
        done = f"{'adopted' if changes.text('adopt') else 'created'} the cluster {cluster}"
    else:
        keys = [edit.key for edit in outer_edits(changes.edits)]
        changed = _listed(keys) or "nothing in the configuration"
        done = _listed(run.done or ()) or "no member needed a step"
    now = run.state or "not checked"
    if run.problems:
        now = f"needs attention: {'; '.join(run.problems)} ({now})"
    attention = ". ".join(_attention_notes(changes, run, status)) or "none"
    return [f"Changed: {changed}", f"Done: {done}", f"Now: {now}", f"Attention: {attention}"]


def result_text(cluster: str, lines: Sequence[str]) -> str:
    """Format the summary lines as a log message, which is shown even with --suppress-outputs."""
    wrapped = (wrap_text(line, WIDTH) for line in lines)
    return "\n".join([f"the result for {cluster}:", *wrapped])


def _attention_notes(changes: Changes, run: RolloutOutput, status: str) -> Iterator[str]:
    if run.waiting:
        yield f"{', '.join(run.waiting)} wait for pause_after"
    if run.warnings:  # no number: other commands and providers print warnings too
        yield "Read the warnings under Diagnostics"
    if run.state is None or run.problems:
        yield f"Run '{status}'"
    if note := removal_note(changes):  # the last one: Pulumi truncates long output
        yield note


def _listed(entries: Sequence[str]) -> str:
    rest = f" ... ({len(entries)} in all)"
    return textwrap.shorten(
        "; ".join(entries),
        LONGEST,
        placeholder=rest,
        break_long_words=False,
        break_on_hyphens=False,
    )
