"""Ends a command with the `status` verdict, or with its failure. Avoids slow imports."""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError, StoppedError
from etcd_cluster.advice.problems import failure_text
from etcd_cluster.cli.shared.declaration import Subcommand
from etcd_cluster.common.command import CommandOptions
from etcd_cluster.common.text_layout import NO_CHANGE, paragraphs
from etcd_cluster.local.progress import STEP_DISPLAYS
from etcd_cluster.stack.pulumi_run import current_run

if TYPE_CHECKING:
    from etcd_cluster.state.desired import Desired

ENDINGS = {RefusalError.exit_code: "was refused", StoppedError.exit_code: "was interrupted"}


@dataclass
class CommandRun:
    """The progress of the running command."""

    desired: Desired | None = None  # None until the command has read a cluster
    is_typed: bool = False  # run by a user rather than by Pulumi
    has_steps: bool = False  # at least one step has started
    done: list[str] = field(default_factory=list)  # the finished steps

    @contextmanager
    def note_step(self, action: str) -> Iterator[None]:
        """Record that a step has started, and that it has finished."""
        self.has_steps = True
        yield
        self.done.append(action)


_RUN: ContextVar[CommandRun | None] = ContextVar("run", default=None)


@contextmanager
def tracked_run() -> Iterator[CommandRun]:
    """Yield a CommandRun that tracks the progress of the command run in this context."""
    run = CommandRun()
    token = _RUN.set(run)
    STEP_DISPLAYS.add(run.note_step)
    try:
        yield run
    finally:
        STEP_DISPLAYS.remove(run.note_step)
        _RUN.reset(token)


def note_cluster(options: CommandOptions, desired: Desired) -> None:
    """Remember `desired` for the health check at the end of the command, except in a dry run."""
    if (run := _RUN.get()) and not options.dry_run:
        run.desired = desired
        run.is_typed = bool(options.stack)


def end_with_verdict(command: Subcommand[Any], run: CommandRun) -> int:
    """Print the cluster's health if the command may have changed it, and return an exit code.

    The code is 4 if this check finds a difference that no rule allows, otherwise 0.
    """
    if run.desired is None or not _needs_verdict(command, run, None):
        return 0
    from etcd_cluster.cli.shared.verdict import print_verdict  # noqa: PLC0415

    return print_verdict(run.desired)


def failure_screen(command: Subcommand[Any], run: CommandRun, error: OperationError) -> str:
    """Return the last message of a failed command. Check the cluster if it may have changed."""
    if isinstance(error, RefusalError) and run.is_typed and not run.has_steps:
        error.outcome = NO_CHANGE
    state, pointer = error.state, ""
    if run.desired and _needs_verdict(command, run, error):
        from etcd_cluster.cli.shared import verdict  # noqa: PLC0415

        state, pointer = verdict.state_after_failure(run.desired, error)
    verb = ENDINGS.get(error.exit_code, "failed")
    if isinstance(error, RefusalError) and run.has_steps:
        verb = "stopped"
    if run.done and state and not error.outcome:
        error.outcome = f"Already done: {'; '.join(dict.fromkeys(run.done))}."
    ending = f"{current_run().command or command.name} {verb}"
    if not state and not error.outcome:
        return f"{ending}: {error}"
    outcome = f"{ending}. {error.outcome}"
    return paragraphs([failure_text(outcome, state, error.explanation), pointer])


def _needs_verdict(command: Subcommand[Any], run: CommandRun, error: OperationError | None) -> bool:
    if not command.changes_cluster or isinstance(error, InvalidInputError | StoppedError):
        return False
    if isinstance(error, RefusalError) and not run.has_steps:  # it has changed nothing
        return False
    if command.is_rollout:
        return error is not None
    # In `pulumi up`, other commands run while machines are missing, or with an earlier input.
    return run.is_typed
