"""Runs the Pulumi CLI.

Secrets are passed through pipes or a private file, never in arguments or environment variables.
"""

import os
import signal
import subprocess
import termios
from collections.abc import Iterator, Mapping
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from pathlib import Path
from threading import Thread

from etcd_cluster.advice.failure import THIS_MACHINE, Failure
from etcd_cluster.stack.checkpoint import read_between_writes
from etcd_cluster.stack.passphrase import ask_after, passphrase_variables, typed_passphrase
from etcd_cluster.stack.pulumi_arguments import CONFIG_FILE
from etcd_cluster.stack.pulumi_run import current_run

Finished = subprocess.CompletedProcess[str]
NOT_FOUND = "pulumi is not on PATH. Install Pulumi, or correct PATH"
READ_STATE = ("stack", "export", "--show-secrets")
READ_CONFIG = ("config", "--json", "--show-secrets")
# These take as long as their hosts or downloads need, while the user waits for them.
WITHOUT_DEADLINE = (("preview",), ("plugin", "install"))
TIMED_OUT = "did not end within"
SHORTEST_DEADLINE = 30.0  # seconds

_deadline = {"seconds": 300.0}  # the default of limits.step, until the stack has been read
_shared_reads: dict[tuple[str, ...], Future[Finished]] = {}  # by the stack and the arguments


def set_deadline(step: float) -> None:
    """Limit each later call of Pulumi to `step`, the stack's `limits.step`."""
    _deadline["seconds"] = max(step, SHORTEST_DEADLINE)


@contextmanager
def read_stack_once(stack: str) -> Iterator[None]:
    """Prefetch the stack's state and configuration, and reuse them within the `with` block.

    Each read starts Pulumi and derives the key from the passphrase, which takes up to a second. Use
    this only for a short command that changes nothing: it does not see later changes.
    """
    current_run()  # it imports a module, and a signal can deadlock an import in another thread
    for arguments in (READ_STATE, READ_CONFIG):
        _shared_reads[stack, *arguments] = _start_read(arguments, stack)
    try:
        yield
    finally:
        _shared_reads.clear()


def _start_read(arguments: tuple[str, ...], stack: str) -> Future[Finished]:
    read: Future[Finished] = Future()

    def run() -> None:
        try:
            read.set_result(_run(arguments, stack))
        except Exception as error:
            read.set_exception(error)

    # An executor would not let a signal end this process while the backend hangs.
    Thread(target=run, daemon=True).start()
    return read


def run_pulumi(
    *arguments: str,
    stack: str = "",
    stdin: str = "",
    variables: Mapping[str, str] | None = None,
    may_be_other_stack: bool = False,
) -> Finished:
    """Run `pulumi` non-interactively and return the finished process.

    If it lacks the passphrase, prompt for it in a terminal, and run it again. If it cannot start
    or exceeds its deadline, return a failed process with the reason in `stderr`.

    `pulumi config` reads the file that the current Pulumi run was given, unless
    `may_be_other_stack` is true.
    """
    while True:
        if read := _shared_reads.get((stack, *arguments)):
            done = read.result()
        else:
            done = _run(arguments, stack, stdin, variables, may_be_other_stack=may_be_other_stack)
        if not done.returncode or _is_in_background() or not ask_after(done.stderr, stack):
            return done
        for key in _shared_reads:
            _shared_reads[key] = _start_read(key[1:], key[0])


def pulumi_failure(printed: str) -> Failure:
    """Return the failure of a call of Pulumi that has `printed` this error."""
    return Failure(THIS_MACHINE, "Pulumi", output=printed.strip().removeprefix("error: "))


def _run(
    arguments: tuple[str, ...],
    stack: str,
    stdin: str = "",
    variables: Mapping[str, str] | None = None,
    *,
    may_be_other_stack: bool = False,
) -> Finished:
    argv = ["pulumi", *arguments, "--non-interactive"]
    if stack:
        argv += ["--stack", stack]
    environment = {**os.environ, "PULUMI_SKIP_UPDATE_CHECK": "true", **(variables or {})}
    if may_be_other_stack:
        environment.pop(CONFIG_FILE, None)
    elif arguments[0] == "config" and (file := current_run().config_file):
        argv += ["--config-file", str(file)]

    def run() -> Finished:
        is_limited = all(arguments[: len(verb)] != verb for verb in WITHOUT_DEADLINE)
        return _run_until(_deadline["seconds"] if is_limited else None, argv, stdin, environment)

    try:
        with passphrase_variables(typed_passphrase()) as passphrase:
            environment.update(passphrase)
            return read_between_writes(run, lambda done: done.stderr if done.returncode else "")
    except FileNotFoundError:
        return Finished(argv, 127, "", NOT_FOUND)
    except OSError as error:
        return Finished(argv, 126, "", f"pulumi cannot start: {error.strerror}")


def _run_until(
    seconds: float | None, argv: list[str], stdin: str, environment: Mapping[str, str]
) -> Finished:
    """Run Pulumi, and kill it after `seconds`, unless somebody is typing a password."""
    # In the foreground, Ctrl-C must reach Pulumi, and a credential helper may ask a question.
    is_detached = _is_in_background()
    pipe = subprocess.PIPE
    with subprocess.Popen(
        argv,
        stdin=pipe,
        stdout=pipe,
        stderr=pipe,
        encoding="utf-8",
        env=environment,
        start_new_session=is_detached,
    ) as process:
        unsent: str | None = stdin
        try:
            while unsent is not None or (not is_detached and _is_password_prompt_open()):
                with suppress(subprocess.TimeoutExpired):
                    output, errors = process.communicate(unsent, seconds)
                    return Finished(argv, process.returncode, output, errors)
                unsent = None
        finally:
            if process.poll() is None:
                (os.killpg if is_detached else os.kill)(process.pid, signal.SIGKILL)
    return Finished(argv, 124, "", f"'{' '.join(argv[:3])}' {TIMED_OUT} {seconds:g} s")


def _is_password_prompt_open() -> bool:
    """Return whether the terminal hides what is typed."""
    with suppress(OSError, termios.error), Path("/dev/tty").open("rb") as terminal:
        return not termios.tcgetattr(terminal)[3] & termios.ECHO
    return False


def _is_in_background() -> bool:
    """Return whether this process has a terminal that another process group controls."""
    with suppress(OSError), Path("/dev/tty").open("rb") as terminal:
        return os.tcgetpgrp(terminal.fileno()) != os.getpgrp()
    return False
