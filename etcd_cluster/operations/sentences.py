"""Text helpers for messages: pluralization, and joining a problem with its fix."""

from collections.abc import Collection
from typing import TYPE_CHECKING

from etcd_cluster.config.urls import hide_secrets_in_text
from etcd_cluster.etcd.text_layout import NO_HOST_CHANGED, paragraphs, with_period

if TYPE_CHECKING:  # slow to import
    from etcd_cluster.operations.state.fixes import FixOption

REFUSED = f"the change was refused. {NO_HOST_CHANGED}"  # the outcome in a Pulumi program


def count_text(count: int, singular: str, plural: str = "") -> str:
    """Return a count with its noun, such as "2 members". `plural` defaults to adding an s."""
    if count == 1:
        return f"1 {singular}"
    return f"{count} {plural or singular + 's'}"


def problem_with_fix(problem: str, fix: Collection["FixOption"]) -> str:
    """Return the problem and, below it, its fix. Secrets in URLs become `[secret]`."""
    if not fix:
        return hide_secrets_in_text(problem.rstrip())
    from etcd_cluster.operations.state.fixes import fix_text  # noqa: PLC0415  slow to import

    return hide_secrets_in_text(paragraphs([with_period(problem), fix_text(fix)]))


def failure_text(outcome: str, state: str, cause: str) -> str:
    """Lay out a failure: its outcome, the state of the cluster, and the cause with its fix."""
    return paragraphs([outcome, state, f"Cause: {cause}"])
