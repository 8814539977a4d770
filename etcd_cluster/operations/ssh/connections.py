"""Opens, keeps and retries the connections to hosts, and runs scripts on them."""

import asyncio
import logging
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from math import inf
from types import TracebackType
from typing import Self

from etcd_cluster.operations.errors import OperationError, ScriptError, UnreachableError
from etcd_cluster.operations.ssh.attempts import Attempts
from etcd_cluster.operations.ssh.auth import (
    NoAccessError,
    connect_options,
    failure_reason,
    is_host_present,
    is_login_refused,
    jump_host_error,
    login_keys,
    with_jump_hosts,
)
from etcd_cluster.operations.ssh.host_lock import HostLocks
from etcd_cluster.operations.ssh.library import asyncssh
from etcd_cluster.operations.ssh.script import BEGUN, Script
from etcd_cluster.operations.ssh.session import ERROR_LENGTH, SshSession, start_shell, time_limit
from etcd_cluster.operations.state.desired import DesiredLimits, DesiredMember, SshAccess

ATTEMPT = (
    5.0  # seconds for one attempt to connect, and the longest time until a new one after it failed
)
ATTEMPTS = 4  # at least so many attempts fit into limits.observe
REFUSED = 30.0  # seconds until a new attempt after a refused login
ANSWER = 30.0  # seconds for the first line of a session
NO_SUDO = (
    "cannot use sudo without a password: allow this in sudoers (NOPASSWD: ALL), or log in as root"
)
NO_SHELL = "gets no shell: check the login shell of this user"


logging.getLogger("asyncssh").setLevel(
    logging.CRITICAL
)  # its errors are raised, and reported with the texts of auth.py


class Connections:
    """Hosts over SSH: each connection is opened when it is first used, and stays open until the end of the run."""

    def __init__(
        self,
        targets: tuple[DesiredMember, ...],
        limits: DesiredLimits,
        patience: float | None = None,
        run: str = "",
        turn: float = 0,
    ) -> None:
        self._names, self._limits = tuple(target.name for target in targets), limits
        wait = (
            limits.connect if patience is None else patience
        )  # seconds; one attempt is always made
        self._access = {target.name: target.host for target in targets}
        self._patience = {
            access: wait for target in targets for access in with_jump_hosts(target.host)
        }
        self._attempt = max(ATTEMPT, limits.observe / ATTEMPTS)
        self._attempts = {access: Attempts(is_vm=False) for access in self._patience}
        self._attempts |= {target.host: Attempts(is_vm=target.data_volume) for target in targets}
        # Until when no new attempt is made, and the error.
        self._unreachable: dict[SshAccess, tuple[float, Exception]] = {}
        self._open: dict[SshAccess, asyncssh.SSHClientConnection] = {}
        self._locks: dict[SshAccess, asyncio.Lock] = {}
        self._host_locks = HostLocks(self, run, turn)  # waits `turn` seconds for another run

    async def __aenter__(self) -> Self:
        """Opens no connection yet."""
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Unlocks all hosts and closes all connections."""
        await self._host_locks.end()
        for connection in self._open.values():
            connection.abort()

    @property
    def names(self) -> tuple[str, ...]:
        """The members whose hosts these are."""
        return self._names

    async def sleep(self, seconds: float) -> None:
        """Returns after this time."""
        await asyncio.sleep(seconds)

    def clock(self) -> float:
        """A monotonic clock, in seconds."""
        return asyncio.get_running_loop().time()

    async def lock(self, names: Iterable[str]) -> bool:
        """Locks these hosts against other runs until this one ends, as described in `HostLocks.take`."""
        return await self._host_locks.take(names)

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:
        """Runs the script as root on the member's host, returns its output; raises UnreachableError or ScriptError."""
        text = (
            script.with_signature(self._host_locks.run) if name in self._host_locks else script
        ).shell_input
        limit, key = (self._limits.step, "limits.step") if seconds is None else (seconds, "")
        async with self._answering(name) as connection, time_limit(limit, script, key):
            process = await start_shell(connection, self._shell(name), text)
            process.stdin.write_eof()
            done = await process.wait()
        login, begun, output = str(done.stdout or "").partition(BEGUN)
        if done.exit_status != 0 or not begun:
            raise await self._failed(name, script, done, login)
        return output

    async def open_session(self, name: str, script: Script) -> SshSession:
        """Starts the script as root on the member's host and waits for its first line; raises the errors of `run`."""
        async with self._answering(name) as connection, time_limit(ANSWER, script):
            process = await start_shell(connection, self._shell(name), script.shell_input)
            login = ""
            try:
                await process.stdout.readuntil(BEGUN)
                if first_line := (await process.stdout.readline()).strip():
                    await process.stderr.readuntil(BEGUN)
                    return SshSession(name, connection, process, first_line)
            except asyncio.IncompleteReadError as error:
                login = str(error.partial)
            done = await process.wait()
        raise await self._failed(name, script, done, login)

    def _shell(self, name: str) -> str:
        return "bash -s" if self._access[name].user == "root" else "sudo -n bash -s"

    @asynccontextmanager
    async def _answering(self, name: str) -> AsyncIterator[asyncssh.SSHClientConnection]:
        """The connection to a host; its errors become an UnreachableError."""
        access = self._access[name]
        try:
            yield await self._connected(access)
        except (OSError, asyncssh.Error, asyncssh.KeyImportError, TimeoutError) as error:
            await self._forget(access)
            raise UnreachableError(
                name,
                failure_reason(error),
                refused=is_login_refused(error),
                exists=is_host_present(error),
            ) from None

    async def _failed(
        self, name: str, script: Script, done: asyncssh.SSHCompletedProcess, login: str
    ) -> OperationError:
        """The error of a script; `login` is the standard output from before the script started."""
        access = self._access[name]
        code = done.exit_status if done.exit_status is not None else -1
        if code < 0:
            await self._forget(access)
            return UnreachableError(name, f"the connection was lost while '{script.name}' ran")
        before, begun, stderr = str(done.stderr or "").partition(BEGUN)
        if not begun:
            output = (before.strip() or login.strip())[-ERROR_LENGTH:]
            problem = NO_SHELL if access.user == "root" else NO_SUDO
            words = f"the user {access.user} {problem} (output: {output or 'none'})"
            return UnreachableError(name, words, refused=True)
        return ScriptError(name, script.name, code, stderr.strip()[-ERROR_LENGTH:])

    async def _forget(self, access: SshAccess) -> None:
        connection = self._open.pop(access, None)
        if connection is not None:
            connection.abort()
            await connection.wait_closed()

    async def _connected(self, access: SshAccess) -> asyncssh.SSHClientConnection:
        async with self._locks.setdefault(access, asyncio.Lock()):
            known = self._open.get(access)
            if known is not None and not known.is_closed():
                return known
            self._open[access] = await self._connect(access)
            self._patience[access] = 0  # the host has booted: from now on do not wait for it
            self._attempts[access] = Attempts(is_vm=self._attempts[access].is_vm, answered=True)
            return self._open[access]

    async def _connect(self, access: SshAccess) -> asyncssh.SSHClientConnection:
        """A new connection. After a failed attempt the same error is raised until the next attempt is due."""
        clock = asyncio.get_running_loop().time
        began = clock()
        until, known_error = self._unreachable.get(access, (began, OSError()))
        if began < until:
            raise known_error
        try:
            return await self._patiently(access)
        except (OSError, asyncssh.Error, TimeoutError) as error:
            pause = max(min(clock() - began, ATTEMPT), min(self._attempts[access].pause, REFUSED))
            self._unreachable[access] = clock() + pause, error
            raise

    async def _patiently(self, access: SshAccess) -> asyncssh.SSHClientConnection:
        """A new connection, with retries while the patience lasts, because the host may still boot."""
        clock = asyncio.get_running_loop().time
        until = clock() + self._patience.get(access, 0)
        given, attempts = connect_options(access), self._attempts[access]
        while True:
            try:
                tunnel = await self._tunnel(access.jump) if access.jump else None
                async with login_keys(access) as offered, asyncio.timeout(self._attempt):
                    return await asyncssh.connect(**given, client_keys=offered, tunnel=tunnel)
            except (asyncssh.HostKeyNotVerifiable, NoAccessError):
                raise
            except (OSError, asyncssh.Error, TimeoutError) as error:
                attempts.add(error)
                pause = attempts.pause_within(until - clock())
                if pause == inf:
                    waited, self._patience[access] = (
                        self._patience.get(access) or self._attempt,
                        0,
                    )  # wait only once
                    raise attempts.reason(error, waited) from None
            await asyncio.sleep(pause)

    async def _tunnel(self, jump: SshAccess) -> asyncssh.SSHClientConnection:
        """The connection to a jump host; NoWayError with the address of the jump host if it fails."""
        try:
            return await self._connected(jump)
        except (OSError, asyncssh.Error, asyncssh.KeyImportError, TimeoutError) as error:
            raise jump_host_error(jump, error) from None
