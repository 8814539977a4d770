"""Defines a preflight finding, and formats findings as a list."""

from collections.abc import Iterable
from textwrap import indent
from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from etcd_cluster.config.preflight import Check
from etcd_cluster.config.urls import hide_secrets_in_text
from etcd_cluster.etcd.model import Strict
from etcd_cluster.etcd.text_layout import (
    PULUMI_MARGIN,
    WIDTH,
    paragraphs,
    sentence,
    with_period,
    wrap_text,
)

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

    @property
    def text(self) -> str:
        """The problem that the check found, followed by its fix on a new line."""
        return finding_text(self.found, self.fix)

    @property
    def text_with_fix(self) -> str:
        """The problem and its fix, followed by the advice to run `pulumi up` again."""
        return paragraphs([self.text, "Then run 'pulumi up' again."])


def finding_text(found: str, fix: str) -> str:
    """Return the problem `found` as a sentence, followed by the `fix`, if any, on a new line."""
    return f"{with_period(found)}\n{sentence(fix)}" if fix else with_period(found)


def error(check: Check, found: str, fix: str) -> Finding:
    """Return a preflight error from `check`: the problem `found` and its `fix`."""
    return Finding(check=check, level="error", found=found, fix=fix)


def warning(check: Check, found: str, fix: str) -> Finding:
    """Return a preflight warning from `check`: the problem `found` and its `fix`."""
    return Finding(check=check, level="warning", found=found, fix=fix)


def findings_table(findings: Iterable[Finding]) -> str:
    """List each distinct finding once, with its hosts, its check and its fix. Errors come first."""
    hosts: dict[tuple[str, str, str], list[str]] = {}
    for finding in sorted(findings, key=lambda one: LEVELS.index(one.level)):
        hosts.setdefault((finding.level, finding.check, finding.text), []).append(finding.host)
    width = WIDTH - PULUMI_MARGIN - len(MARGIN)
    return paragraphs(
        f"{level} on {', '.join(dict.fromkeys(names))} (check: {check}):\n"
        + indent(wrap_text(text, width, hanging=""), MARGIN)
        for (level, check, text), names in hosts.items()
    )
