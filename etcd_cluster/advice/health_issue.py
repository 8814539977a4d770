"""Describes why a member is not healthy, with its evidence and its fix. Pure."""

from collections.abc import Collection
from operator import not_

from pydantic import Field

from etcd_cluster.advice.fixes import Fix
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.record import AliasedRecord, WordsInJson
from etcd_cluster.common.text_layout import with_lines, with_period


class Cause(AliasedRecord):
    """Why a member is not healthy, and the fix."""

    message: WordsInJson
    fix: Fix = ()  # none: the member waits for others, or the plan repairs it
    evidence: tuple[str, ...] = Field(default=(), exclude_if=not_)
    # Identifies the cause if `message` contains the state of the unit, which keeps changing.
    topic: str = Field(default="", exclude=True)
    alarms: tuple[str, ...] = Field(default=(), exclude=True)  # those that `message` quotes


class HealthIssue(Cause):
    """A cause, with the member that it applies to."""

    member: str
    restarts: int = 0
    is_silent: bool = Field(default=False, exclude=True)  # its host answers, but etcd does not
    is_stuck: bool = Field(default=False, exclude=True)  # etcd makes no progress at the moment
    final: bool = False  # waiting does not help
    has_other_host_key: bool = Field(default=False, exclude=True)  # so its host is unreachable

    @property
    def headline(self) -> str:
        """The member and the reason in one line."""
        return f"{self.member}: {self.message}"

    def __str__(self) -> str:
        """Return the member, the reason, the evidence and the fix."""
        return problem_with_fix(f"{self.member}: {self.detail}", self.fix)

    @property
    def detail(self) -> str:
        """The reason and the evidence."""
        return with_period(with_evidence(self.message, self.evidence))


def with_evidence(message: str, lines: Collection[str]) -> str:
    """Return why a member is unhealthy, followed by these lines of its journal, if any."""
    if not lines:
        return message
    return f"{with_period(message)}\n{with_lines('Evidence from its host', *lines)}".rstrip()
