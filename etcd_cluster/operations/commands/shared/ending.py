"""Decides whether a command finishes by printing the `status` verdict. Avoids slow imports."""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from etcd_cluster.operations.commands.shared.declaration import CommandOptions, Subcommand
from etcd_cluster.operations.errors import (
    InvalidInputError,
    OperationError,
    RefusalError,
    StoppedError,
)
from etcd_cluster.operations.progress import STEP_DISPLAYS

if TYPE_CHECKING:
    from etcd_cluster.operations.state.desired import Desired


@dataclass
class CommandRun:
    """The progress of the running command."""

    desired: "Desired | None" = None  # None until the command has read a cluster
    is_typed: bool = False  # run by a user rather than by Pulumi
    steps: list[str] = field(default_factory=list)  # the steps that have started


_RUN: ContextVar[CommandRun | None] = ContextVar("run", default=None)


@contextmanager
def tracked_run() -> Iterator[CommandRun]:
    """Yield a CommandRun that tracks the progress of the command run in this context."""
    run = CommandRun()
    token = _RUN.set(run)
    STEP_DISPLAYS.add(run.steps.append)
    try:
        yield run
    finally:
        STEP_DISPLAYS.remove(run.steps.append)
        _RUN.reset(token)


def note_cluster(options: CommandOptions, desired: "Desired") -> None:
    """Remember `desired` for the health check at the end of the command, except in a dry run."""
    if (run := _RUN.get()) and not options.dry_run:
        run.desired = desired
        run.is_typed = bool(options.stack)


def end_with_verdict(
    command: Subcommand[Any], run: CommandRun, error: OperationError | None = None
) -> int:
    """Print the cluster's health if the command may have changed it, and return an exit code.

    The code is 4 if this check finds a closed client port, otherwise 0.
    """
    if run.desired is None or not _needs_verdict(command, run, error):
        return 0
    from etcd_cluster.operations.commands.shared.verdict import print_verdict  # noqa: PLC0415

    return print_verdict(command.name, run.desired, error)


def _needs_verdict(command: Subcommand[Any], run: CommandRun, error: OperationError | None) -> bool:
    if not command.changes_cluster or isinstance(error, InvalidInputError | StoppedError):
        return False
    if isinstance(error, RefusalError) and not run.steps:  # it has changed nothing
        return False
    if command.is_rollout:
        return error is not None
    # In `pulumi up`, other commands run while machines are missing, or with an earlier input.
    return run.is_typed
