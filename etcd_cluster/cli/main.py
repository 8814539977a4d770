"""The entry point of the `etcd-cluster` CLI: runs one command and prints its result or error.

The commands are listed in cli/shared/catalog.py.
"""

import os
import signal
import sys
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from types import TracebackType
from typing import Any

from etcd_cluster.advice.errors import OperationError, StoppedError
from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.cli.shared.declaration import Subcommand
from etcd_cluster.cli.shared.ending import CommandRun, end_with_verdict, failure_screen, tracked_run
from etcd_cluster.cli.shared.failures import separate_progress_from_errors
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.imports import without_garbage_collection
from etcd_cluster.common.invocation import PROGRAM, SUBJECT, TYPED_COMMAND, typed_command
from etcd_cluster.common.text_layout import escape_controls, paragraphs, with_lines
from etcd_cluster.local.detach import detach
from etcd_cluster.local.progress import print_progress
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.project.links import BROKEN, is_link_broken
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.selected_stack import read_selected_stack
from etcd_cluster.stack.stack_files import stack_subject

SHOWN_FRAMES = 4


def main() -> int:
    """Run the command given on the command line and return the exit code."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.excepthook = _print_unexpected_error
    TYPED_COMMAND.set(lambda: current_run().typed_command)
    arguments = sys.argv[1:]
    try:
        command, options = _read_command_line(arguments)
        if command.detaches:
            detach(lambda: _run_and_print(command, options))
        return _run_and_print(command, options)
    except KeyboardInterrupt:
        name = current_run().command or (arguments[0] if arguments else PROGRAM)
        _print_ending(f"{name} was interrupted. Run {typed_command()} again to continue")
        return StoppedError.exit_code
    finally:
        _flush_output()


def _read_command_line(arguments: list[str]) -> tuple[Subcommand[Any], CommandOptions]:
    try:
        with without_garbage_collection():
            return parse_arguments(arguments)
    except BrokenPipeError:  # the reader of --help closed the pipe
        sys.exit(0)


def _run_and_print(command: Subcommand[Any], options: CommandOptions) -> int:
    with tracked_run() as run:
        try:
            answer = _run_command(command, options, run)
        except OperationError as error:
            _print_ending(failure_screen(command, run, error))
            if options.json:
                # The planner is slow to import.
                from etcd_cluster.plan.steps import error_json  # noqa: PLC0415

                _print_result(Answer.of_json(error_json(error)).text)
            return error.exit_code
    _print_result(answer.text)
    verdict_code = end_with_verdict(command, run)
    return answer.code or verdict_code


def _run_command(command: Subcommand[Any], options: CommandOptions, run: CommandRun) -> Answer:
    """Run the command and return its answer, first choosing its input if it works on a stack.

    The input is the stack in --stack. Without that option, it is Pulumi's selected stack at a
    terminal, and otherwise the desired state on stdin.
    """
    if command.stack_option is None:
        return command.action(options, "")
    if options.stack:
        return _run_on_stack(command, options)
    if not is_terminal():
        stdin = sys.stdin.read() if sys.stdin else ""
        separate_progress_from_errors(options, stdin, run)
        return command.action(options, stdin)
    stack = read_selected_stack()
    if command.changes_cluster:
        print_progress(f"using the selected stack: {stack}")
    return _run_on_stack(command, replace(options, stack=stack))


def _run_on_stack(command: Subcommand[Any], options: CommandOptions) -> Answer:
    SUBJECT.set(stack_subject(options.stack))
    if is_link_broken():
        print_progress(f"warning: {BROKEN}")
    if not options.reads_stack_once:
        return command.action(options, "")
    # Slow to import, and the commands of `pulumi up` do not need it.
    from etcd_cluster.stack.pulumi_cli import read_stack_once  # noqa: PLC0415

    with read_stack_once(options.stack), without_garbage_collection():
        return command.action(options, "")


def _print_ending(text: str) -> None:
    print_progress(text, last=True)


def _print_result(text: str) -> None:
    with suppress(BrokenPipeError):  # the reader, such as `head`, closed the pipe
        sys.stdout.write(f"{escape_controls(text)}\n")
    _flush_output()  # the verdict comes after it, on standard error


def _flush_output() -> None:
    """Flush stdout. If the pipe is closed, discard the rest to avoid an error at exit."""
    try:
        sys.stdout.flush()
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def _print_unexpected_error(
    kind: type[BaseException], error: BaseException, trace: TracebackType | None
) -> None:
    import traceback  # noqa: PLC0415  slow to import, and rarely needed

    frames = traceback.extract_tb(trace)[-SHOWN_FRAMES:]
    places = [f"{Path(one.filename).name}:{one.lineno} {one.name}" for one in frames]
    problem = f"the command stopped with an unexpected error: {kind.__name__}: {error}"
    lead = "If that does not show a problem of this machine, report it as a bug, with these lines"
    _print_ending(paragraphs([problem, with_lines(lead, *places)]))
