"""Passes the password to sudo, only when sudo asks, and never retries a wrong password.

pam_faillock locks an account after three wrong passwords, and one `pulumi up` runs many processes.
So they take turns, and a local file records a rejected password.
"""

import asyncio
import hashlib
import os
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import IO

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.advice.failure import THIS_MACHINE, Failure
from etcd_cluster.local.state_home import state_home, try_flock
from etcd_cluster.ssh.errors import Stage
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.no_shell import WrongPasswordError, known_failure, no_shell_error
from etcd_cluster.state.desired import SshAccess

PROMPT = "etcd-cluster-password:"  # sudo-rs prints it within its own prompt
READY = "etcd-cluster-root"
EXPIRED = "password is expired"  # then sudo waits for a new one
ROOT_SHELL = f"""bash -c 'echo {READY} >&2; exec bash -s -- "$@"' bash"""
MINUTES = 15  # how long pam_faillock remembers a wrong password
ENDING = 2.0  # seconds until a killed sudo has ended
CORRECT_PASSWORD = "Correct the secret ssh.{} (other commands get it from 'pulumi up')"  # noqa: S105

Start = Callable[[str], Awaitable["asyncssh.SSHClientProcess[str]"]]


async def start_root_shell(
    start: Start, name: str, access: SshAccess, password: str, arguments: str
) -> asyncssh.SSHClientProcess[str]:
    """Start a root shell with sudo and return it before it reads any input.

    Raise UnreachableError if sudo starts none.
    """
    # Long enough to detect a changed password, but too short to recover the password from.
    mark = hashlib.sha256(f"{access.host_key}{password}".encode()).hexdigest()[:4]
    async with _refusal_file(name, access) as file:
        age = time.time() - os.fstat(file.fileno()).st_mtime
        was_refused = file.read() == mark and age < MINUTES * 60
        options = "-n" if was_refused else f"-S -p {PROMPT}"
        process = await start(f"sudo {options} {ROOT_SHELL} {arguments}")
        printed = ""
        try:
            printed = await _read_until_mark(process)
            if has_asked := printed.endswith(PROMPT):
                process.stdin.write(f"{password}\n")
                printed = await _read_until_mark(process)
        finally:
            if not printed.endswith(f"{READY}\n"):
                await _kill(process)
        if printed.endswith(f"{READY}\n"):
            return process
        if process.returncode is None and not printed.endswith((PROMPT, EXPIRED)):
            raise ConnectionError("the connection was lost while sudo ran")
        if known_failure(name, access.user, printed) or not (has_asked or was_refused):
            raise no_shell_error(name, access.user, printed)
        if has_asked:
            file.truncate(0)
            file.write(mark)
        key = f"sudo_passwords.{access.password_name}" if access.password_name else "sudo_password"
        failure = Failure(
            name,
            Stage.SHELL,
            f"sudo does not accept the password of {access.user}",
            printed.removesuffix(PROMPT) if has_asked else "",
            advice=wrong_password_advice(CORRECT_PASSWORD.format(key), file.name),
        )
        raise WrongPasswordError(failure, file.name)


def wrong_password_advice(fix: str, file: str) -> str:
    """Return the advice for a rejected sudo password. Deleting `file` allows a new attempt."""
    if Path(file).is_relative_to(Path.home()):
        file = f"~/{Path(file).relative_to(Path.home())}"
    return (
        f"{fix}. To avoid a locked account, this password is not tried again for {MINUTES} "
        f"minutes, or until you delete {file}"
    )


async def _read_until_mark(process: asyncssh.SSHClientProcess[str]) -> str:
    """Read stderr until sudo prompts, the shell starts, or sudo exits. Callers limit the time."""
    try:
        return await process.stderr.readuntil((PROMPT, EXPIRED, f"{READY}\n"))
    except asyncio.IncompleteReadError as error:
        return str(error.partial or "")


async def _kill(process: asyncssh.SSHClientProcess[str]) -> None:
    """Kill sudo. If its input were only closed, PAM would count another wrong password."""
    with suppress(OSError, asyncssh.Error):
        process.kill()
        async with asyncio.timeout(ENDING):
            await process.wait_closed()
    process.close()


@asynccontextmanager
async def _refusal_file(name: str, access: SshAccess) -> AsyncIterator[IO[str]]:
    """Yield the exclusively locked file that records a rejected password for this user and host."""
    digest = hashlib.sha256(f"{access.user} {access.host_key}".encode()).hexdigest()[:16]
    path = state_home() / "sudo" / digest
    try:
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        file = path.open("a+", errors="replace")
    except OSError as error:
        advice = "Make it writable, or set XDG_STATE_HOME to another folder"
        failure = Failure(THIS_MACHINE, f"writing {path}", str(error.strerror), advice=advice)
        raise UnreachableError(name, failure, refused=True) from None
    with file:
        while not try_flock(file):  # noqa: ASYNC110  the holder can be another process
            await asyncio.sleep(0.02)
        file.seek(0)
        yield file
