"""Runs a program for backups on a host. It can take hours, and ends with this command."""

from dataclasses import dataclass

from etcd_cluster.operations.errors import OperationError, UnreachableError
from etcd_cluster.operations.invocation import typed_command
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.host_lock import HEARTBEAT_TIMEOUT
from etcd_cluster.operations.ssh.interface import Hosts, Session
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.backups.store_causes import cause_named_in, split_advice
from etcd_cluster.operations.state.units import duration_text

PAUSE = 1.0  # seconds between two questions for progress, at most
FIRST = 0.1  # seconds until the second question
QUIET = 60.0  # seconds without progress after which a line shows that the program still runs
PROGRESS = "> "  # before each line of progress


@dataclass(frozen=True)
class ProgramResult:
    """The end of the program."""

    code: int
    output: str
    cause: str  # the last line of its progress: the cause, if the program failed


async def run_program(
    name: str, program: str, hosts: Hosts, *arguments: str, login: str = ""
) -> ProgramResult:
    """Runs it on the host of this member, and prints its progress.

    Raises UnreachableError or ScriptError. If this command is interrupted or the connection is
    lost, the host interrupts the program. With `login`, the program reads this text in place of
    the file `credentials` of the host.
    """
    values = {
        "PROGRAM": program,
        "ARGUMENTS": "\n".join(filter(None, arguments)),
        "SILENCE": str(HEARTBEAT_TIMEOUT),
    }
    if login:
        values["LOGIN"] = login
    session = await hosts.open_session(name, Script("backup_program", values))
    try:
        return await _follow_program(session, name, program, hosts)
    finally:
        await session.end()


async def _follow_program(session: Session, name: str, program: str, hosts: Hosts) -> ProgramResult:
    """Prints the progress of the program until it ends."""
    started_at = reported_at = hosts.clock()
    pause = FIRST
    last_line = ""
    unprinted: list[str] = []
    while True:
        lines = await _read_new_lines(session, name, program)
        progress = [line.removeprefix(PROGRESS) for line in lines if line.startswith(PROGRESS)]
        code, *output = [line for line in lines if not line.startswith(PROGRESS)] or [""]
        if progress:
            last_line = progress[-1]
            unprinted += progress
        # The error has the last line. A program can print its cause some time before it ends.
        may_have_failed = code != "0" and (code or cause_named_in(last_line))
        lines_to_keep = 1 if may_have_failed else 0
        while len(unprinted) > lines_to_keep:
            print_progress(f"{name}: {unprinted.pop(0)}")
        if code:
            return ProgramResult(int(code), "\n".join(output), last_line)
        if progress:
            reported_at = hosts.clock()
        elif hosts.clock() - reported_at > QUIET:
            reported_at = hosts.clock()
            duration = duration_text(reported_at - started_at)
            print_progress(f"{name}: '{program}' still runs after {duration}")
        await hosts.sleep(pause)
        pause = min(PAUSE, 2 * pause)


async def _read_new_lines(session: Session, name: str, program: str) -> list[str]:
    try:
        return (await session.ask("", HEARTBEAT_TIMEOUT)).splitlines()
    except UnreachableError as error:
        reason = (
            f"{error.reason}. The host stops '{program}' within {HEARTBEAT_TIMEOUT} s. "
            f"Run {typed_command()} again"
        )
        raise UnreachableError(name, reason) from None


def program_error(heading: str, result: ProgramResult) -> OperationError:
    """The error for a program that has failed, with its advice as the fix."""
    problem, fix = split_advice(result.cause)
    return OperationError(f"{heading}: {problem}", *fix)
