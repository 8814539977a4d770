"""Runs a backup script on a host. The script can take hours, and stops when this command exits."""

from dataclasses import dataclass

from etcd_cluster.advice.errors import OperationError, UnreachableError
from etcd_cluster.common.invocation import typed_command
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.common.units import duration_text
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.host_lock import HEARTBEAT_TIMEOUT
from etcd_cluster.ssh.interface import Hosts, Session
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.backups.store_causes import cause_named_in, split_advice

PAUSE = 1.0  # maximum seconds between two polls for progress
FIRST = 0.1  # seconds until the second poll
QUIET = 60.0  # seconds without progress before reporting that the script is still running
PROGRESS = "> "  # the prefix of a progress line


@dataclass(frozen=True)
class ProgramResult:
    """The exit code and output of a finished backup script."""

    code: int
    output: str
    cause: str  # the last progress line, which is the cause if the script failed


async def run_program(
    name: str, program: str, hosts: Hosts, *arguments: str, login: str = ""
) -> ProgramResult:
    """Run a backup script on the host of member `name`, print its progress, and return its result.

    Raise UnreachableError or ScriptError if it cannot run. The host interrupts the script if this
    command is interrupted or the connection is lost. If `login` is set, the script uses these
    backup store credentials instead of the host's `credentials` file.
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
    """Print the progress of a backup script on a host until it exits, and return its result."""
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
        # Hold back the last line for the error. A script can print it some time before exiting.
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
            print_progress(f"{name}: '{program}' is still running after {duration}")
        await hosts.sleep(pause)
        pause = min(PAUSE, 2 * pause)


async def _read_new_lines(session: Session, name: str, program: str) -> list[str]:
    try:
        return (await session.ask("", HEARTBEAT_TIMEOUT)).splitlines()
    except UnreachableError as error:
        stops = f"The host stops '{program}' within {HEARTBEAT_TIMEOUT} s."
        reason = paragraphs([error.reason, f"{stops} Run {typed_command()} again"])
        raise UnreachableError(name, reason) from None


def program_error(heading: str, result: ProgramResult) -> OperationError:
    """Return the error for a failed backup script, with the script's advice as the fix."""
    problem, fix = split_advice(result.cause)
    return OperationError(f"{heading}: {problem}", *fix)
