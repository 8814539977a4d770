"""Text helpers for messages: pluralization, and joining a problem with its fix."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from etcd_cluster.config.urls import hide_secrets_in_text
from etcd_cluster.etcd.text_layout import paragraphs, with_period

if TYPE_CHECKING:  # slow to import
    from etcd_cluster.operations.state.fixes import FixOption


def count_text(count: int, singular: str, plural: str = "") -> str:
    """Return a count with its noun, such as "2 members". `plural` defaults to adding an s."""
    if count == 1:
        return f"1 {singular}"
    return f"{count} {plural or singular + 's'}"


def problem_with_fix(problem: str, fix: Iterable["FixOption"]) -> str:
    """Return the problem and, below it, each way to fix it. Secrets in URLs become `[secret]`."""
    options = [option.text(is_first=not number) for number, option in enumerate(fix)]
    return hide_secrets_in_text(
        paragraphs([with_period(problem) if options else problem, *options])
    )
