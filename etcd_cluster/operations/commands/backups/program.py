"""Runs a program for backups on a host. It can take hours, and ends with this command."""

from dataclasses import dataclass

from etcd_cluster.operations.errors import UnreachableError
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.host_lock import HEARTBEAT_TIMEOUT
from etcd_cluster.operations.ssh.interface import Hosts, Session
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.store_causes import cause_named_in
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
    """Runs it on the host of this member and prints its progress; raises UnreachableError or ScriptError.

    If this command is interrupted or the connection is lost, the host interrupts the program. With `login`, the
    program reads this text in place of the file `credentials` of the host.
    """
    values = {
        "PROGRAM": program,
        "ARGUMENTS": "\n".join(filter(None, arguments)),
        "SILENCE": str(HEARTBEAT_TIMEOUT),
    }
    if login:
        values["LOGIN"] = login
    session = await hosts.open_session(name, Script("backup_program", values))
    began = reported = hosts.clock()
    pause, last = FIRST, ""
    unsaid: list[str] = []
    try:
        while True:
            answer = await _ask(session, name, program)
            progress = [line.removeprefix(PROGRESS) for line in answer if line.startswith(PROGRESS)]
            code, *output = [line for line in answer if not line.startswith(PROGRESS)] or [""]
            last = progress[-1] if progress else last
            unsaid += progress
            # The error has the last line. A program can print its cause some time before it ends.
            is_error = code != "0" and bool(code or cause_named_in(last))
            while len(unsaid) > is_error:
                print_progress(f"{name}: {unsaid.pop(0)}")
            if code:
                return ProgramResult(int(code), "\n".join(output), last)
            if progress:
                reported = hosts.clock()
            elif hosts.clock() - reported > QUIET:
                reported = hosts.clock()
                print_progress(
                    f"{name}: '{program}' still runs after {duration_text(reported - began)}"
                )
            await hosts.sleep(pause)
            pause = min(PAUSE, 2 * pause)
    finally:
        await session.end()


async def _ask(session: Session, name: str, program: str) -> list[str]:
    try:
        return (await session.ask("", HEARTBEAT_TIMEOUT)).splitlines()
    except UnreachableError as error:
        lost = f"{error.reason}. The host stops '{program}' within {HEARTBEAT_TIMEOUT} s. Run the command again"
        raise UnreachableError(name, lost) from None
