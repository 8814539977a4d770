"""Joins a problem and its fix into the text of a message."""

from collections.abc import Collection
from typing import TYPE_CHECKING

from etcd_cluster.common.text_layout import NO_HOST_CHANGED, paragraphs, with_period
from etcd_cluster.common.urls import hide_secrets_in_text

if TYPE_CHECKING:  # slow to import
    from etcd_cluster.advice.fixes import FixOption

REFUSED = f"the change was refused. {NO_HOST_CHANGED}"  # the outcome in a Pulumi program


def problem_with_fix(problem: str, fix: Collection[FixOption]) -> str:
    """Return the problem and, below it, its fix. Secrets in URLs become `[secret]`."""
    if not fix:
        return hide_secrets_in_text(problem.rstrip())
    from etcd_cluster.advice.fixes import fix_text  # noqa: PLC0415  slow to import

    return hide_secrets_in_text(paragraphs([with_period(problem), fix_text(fix)]))


def failure_text(outcome: str, state: str, cause: str) -> str:
    """Lay out a failure: its outcome, the state of the cluster, and the cause with its fix."""
    return paragraphs([outcome, state, f"Cause: {cause}"])
