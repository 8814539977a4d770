"""The exceptions that abort an operation, each with its exit code."""

from collections.abc import Iterable
from itertools import groupby
from typing import TYPE_CHECKING, Self

from etcd_cluster.advice.failure import Failure, bounded_output
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import typed_command
from etcd_cluster.common.names import group_by_text

if TYPE_CHECKING:  # slow to import
    from etcd_cluster.advice.faults import Fault
    from etcd_cluster.advice.fixes import FixOption
    from etcd_cluster.advice.health_issue import HealthIssue

# Substrings of transient etcd and etcdctl errors: an election, or a busy or just stopped member.
# etcd may have applied the change despite the error.
RETRYABLE = (
    "no leader",  # "etcdserver: no leader", "no leader endpoint given at"
    "not leader",
    "leader changed",
    "request timed out",
    "context deadline exceeded",
)

SLOW_HOST = "the host is slow"
NO_ACCESS = "no access to the host"
LOGIN_WORKED = "the SSH login worked, but"

# A problem as paragraphs and health issues. An issue stays typed, so that it can be replaced.
type Parts = tuple[str | HealthIssue, ...]


def _problem_text(parts: Parts) -> str:
    """Join the parts of an error, one per line, merging adjacent issues that have the same text."""
    texts: list[str] = []
    for _, group in groupby(dict.fromkeys(filter(None, parts)), lambda part: isinstance(part, str)):
        run = list(group)
        texts += [part for part in run if isinstance(part, str)]
        texts += group_by_text(
            (one.member, f"{one.detail}\n") for one in run if not isinstance(one, str)
        )
    joined = "\n".join([*(text.rstrip() for text in texts[:-1]), *texts[-1:]])
    return joined.removesuffix(":")  # of a heading whose issues are all listed above it


class OperationError(Exception):
    """An error that aborts an operation. Its message is the outcome, the problem and the fix.

    `issues` are the health issues of the members that the fix says to repair.
    """

    exit_code = 1
    outcome = ""  # sentences about what was changed, and what was not
    state = ""  # of the cluster, if the operation has just observed it

    def __init__(
        self, problem: str | Parts, *fix: FixOption, issues: Iterable[HealthIssue] = ()
    ) -> None:
        super().__init__()
        self.reword(problem, *fix)
        self.issues = tuple(issues)

    def reword(self, problem: str | Parts, *fix: FixOption) -> None:
        """Replace the problem and the fix, keeping the type of the exception."""
        self.parts: Parts = (problem,) if isinstance(problem, str) else problem
        self.problem = _problem_text(self.parts)
        self.fix = fix
        self.explanation = problem_with_fix(self.problem, fix)

    def with_outcome(self, outcome: str) -> Self:
        """Set the sentences that the message starts with, and return this error."""
        self.outcome = outcome
        return self

    def __str__(self) -> str:
        """Return the whole message."""
        return f"{self.outcome}\n{self.explanation}" if self.outcome else self.explanation


class RefusalError(OperationError):
    """The request is unsafe or impossible. The message explains the danger and the fix."""

    exit_code = 3

    def __init__(
        self,
        problem: str | Parts,
        *fix: FixOption,
        issues: Iterable[HealthIssue] = (),
        retryable: bool = False,
    ) -> None:
        super().__init__(problem, *fix, issues=issues)
        self.retryable = retryable  # another operation of the same run may remove the cause


class InvalidInputError(OperationError):
    """The desired state is invalid, or has no member with the given name."""

    exit_code = 2


class DeniedError(OperationError):
    """Authentication is enabled, and etcd denied a request from the tools on a host."""


class ClientUpdateError(OperationError):
    """The update of one client host failed. `name` is "CLIENT on HOST"."""

    def __init__(self, name: str, problem: str, *fix: FixOption) -> None:
        super().__init__(problem, *fix)
        self.name = name


class UnreachableError(OperationError):
    """A host is unreachable, or its connection broke. `cause` is text if it was printed before."""

    def __init__(
        self,
        name: str,
        cause: Failure | str,
        *,
        refused: bool = False,
        exists: bool = False,
        has_other_host_key: bool = False,
        presented_key: str = "",
        is_slow: bool = False,
    ) -> None:
        self.failure = None if isinstance(cause, str) else cause
        self.reason = cause if isinstance(cause, str) else cause.text(name)
        problem = NO_ACCESS if refused or exists else "the host is unreachable"
        self.detail = f"{SLOW_HOST if is_slow else problem}: {self.reason}"
        super().__init__(f"{name}: {self.detail}")
        self.name = name
        self.refused = refused  # another attempt is futile: the login or sudo is rejected
        self.is_slow = is_slow  # the login worked, but a script exceeded its time limit
        # The host still exists, and so does its installation.
        self.exists = refused or exists or is_slow
        self.has_other_host_key = has_other_host_key
        self.presented_key = presented_key  # that other key, if it has the type of the pinned one


class NotHealthyError(OperationError):
    """A step ran, but the expected state was not reached in time. `unhealthy` names members."""

    def __init__(
        self,
        problem: str | Parts,
        *fix: FixOption,
        issues: Iterable[HealthIssue] = (),
        unhealthy: Iterable[str] = (),
        heading: str = "",
    ) -> None:
        super().__init__(problem, *fix, issues=issues)
        self.unhealthy = frozenset(unhealthy)
        self.heading = heading or self.problem  # the problem without the issues


class ChangedError(NotHealthyError):
    """The cluster changed after the step was planned, so the plan is out of date."""

    def __init__(self, cause: str) -> None:
        super().__init__(f"{cause}; run {typed_command()} again")
        self.cause = cause


class ScriptError(OperationError):
    """A script on a host failed.

    `code` is its exit code, and `stderr` is the end of its error output. If the script reported a
    `fault`, `stderr` contains its problem, and `fix` is its fix.
    """

    def __init__(
        self,
        name: str,
        script: str,
        code: int,
        stderr: str,
        fault: Fault | None = None,
        command: str = "",
    ) -> None:
        failure = Failure(name, f"the script '{script}'", output=stderr, code=code, command=command)
        failed = failure.text(name)
        super().__init__(f"{name}: {failed}", *(fault.fix(name) if fault else ()))
        self.detail = problem_with_fix(failed, self.fix)  # without the name
        self.reason = problem_with_fix(failure.evidence, self.fix)  # nor the script
        self.name = name
        self.script = script
        self.code = code
        self.stderr = bounded_output(stderr)
        self.fault = fault

    @property
    def retryable(self) -> bool:
        """Whether etcd reported a transient error."""
        return any(part in self.stderr for part in RETRYABLE)


class StoppedError(OperationError):
    """The run was interrupted."""

    exit_code = 130
