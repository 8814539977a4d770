"""Defines a preflight finding, and formats findings as a list."""

from collections.abc import Iterable
from textwrap import indent
from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from etcd_cluster.common.config_model import Strict
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.common.names import group_by_text
from etcd_cluster.common.text_layout import (
    PULUMI_MARGIN,
    WIDTH,
    paragraphs,
    sentence,
    with_period,
    wrap_text,
)
from etcd_cluster.common.urls import hide_secrets_in_text
from etcd_cluster.config.preflight import Check

Level = Literal["ok", "warning", "error"]
LEVELS = ("error", "warning", "ok")  # in the order of the list
MARGIN = "  "
ON_HOST = "on the host, run as root"  # introduces the commands of a fix


class Finding(Strict):
    """The result of a check on one host."""

    host: str = ""  # `evaluate.all_findings` sets it
    check: Check
    level: Level
    found: Annotated[str, AfterValidator(hide_secrets_in_text)]
    fix: str = Field(default="", serialization_alias="way_out")
    is_blocked_connection: bool = Field(default=False, exclude=True)  # from another member

    @property
    def text(self) -> str:
        """The problem that the check found, followed by its fix on a new line."""
        return finding_text(self.found, self.fix)

    @property
    def text_with_fix(self) -> str:
        """The problem and its fix, followed by the advice to run `pulumi up` again."""
        return paragraphs([self.text, f"Then run {quoted_pulumi('up')} again."])


def finding_text(found: str, fix: str) -> str:
    """Return the problem `found` as a sentence, followed by the `fix`, if any, on a new line."""
    return f"{with_period(found)}\n{sentence(fix)}" if fix else with_period(found)


def error(check: Check, found: str, fix: str) -> Finding:
    """Return a preflight error from `check`: the problem `found` and its `fix`."""
    return Finding(check=check, level="error", found=found, fix=fix)


def warning(check: Check, found: str, fix: str) -> Finding:
    """Return a preflight warning from `check`: the problem `found` and its `fix`."""
    return Finding(check=check, level="warning", found=found, fix=fix)


def group_by_fix(findings: Iterable[Finding]) -> list[list[Finding]]:
    """Group the findings that have the same level, check and fix. Errors come first."""
    groups: dict[tuple[str, str, str], list[Finding]] = {}
    for finding in sorted(findings, key=lambda one: LEVELS.index(one.level)):
        groups.setdefault((finding.level, finding.check, finding.fix), []).append(finding)
    return list(groups.values())


def problem_lines(findings: Iterable[Finding]) -> list[str]:
    """Return each distinct problem once, after the hosts that have it."""
    return group_by_text((finding.host, with_period(finding.found)) for finding in findings)


def findings_table(findings: Iterable[Finding]) -> str:
    """List the findings with their hosts and their check, and each fix once."""
    return paragraphs(map(_table_entry, group_by_fix(findings)))


def _table_entry(group: list[Finding]) -> str:
    first, lines = group[0], problem_lines(group)
    text = first.text if len(lines) == 1 else finding_text(paragraphs(lines), first.fix)
    names = ", ".join(dict.fromkeys(finding.host for finding in group))
    wrapped = wrap_text(text, WIDTH - PULUMI_MARGIN - len(MARGIN), hanging="")
    return f"{first.level} on {names} (check: {first.check}):\n{indent(wrapped, MARGIN)}"
