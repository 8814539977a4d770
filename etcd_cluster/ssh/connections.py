"""Opens, keeps and retries the connections to hosts, and runs scripts on them."""

import asyncio
import logging
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from functools import partial
from math import inf
from types import TracebackType
from typing import Self

from etcd_cluster.advice.errors import LOGIN_WORKED, OperationError, UnreachableError
from etcd_cluster.advice.failure import Failure
from etcd_cluster.ssh.attempts import Attempts, with_retries
from etcd_cluster.ssh.auth import UNREADABLE_KEY, NoKeyError, host_key_options, login_keys
from etcd_cluster.ssh.dial import Attempt, dial, jump_host_name
from etcd_cluster.ssh.errors import SshError, Stage, session_error
from etcd_cluster.ssh.handover import (
    Route,
    close_route,
    keep_route,
    note_silence,
    take_route,
    was_just_silent,
)
from etcd_cluster.ssh.host_lock import HostLocks
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.no_shell import no_shell_error
from etcd_cluster.ssh.overflow import Overflow
from etcd_cluster.ssh.script import BEGUN, Script
from etcd_cluster.ssh.session import (
    ScriptTimeoutError,
    SshSession,
    own_exit_code,
    script_error,
    time_limit,
)
from etcd_cluster.ssh.shells import Shells
from etcd_cluster.state.desired import DesiredLimits, DesiredMember, SshAccess

ATTEMPT = 5.0  # seconds for one attempt to connect, and the longest time until the next one
ATTEMPTS = 4  # at least so many attempts fit into limits.observe
GLANCE = 1.0  # seconds in which a host that was silent before must accept the TCP connection
REFUSED = 30.0  # seconds until a new attempt after a refused login
ANSWER = 30.0  # seconds for the first line of a session, unless limits.observe is longer
KEEPALIVE = 5.0  # seconds between two tests of an open connection. Three may stay unanswered

# The errors of asyncssh are raised, and reported by dial.py.
logging.getLogger("asyncssh").setLevel(logging.CRITICAL)


@dataclass
class _Dialer:
    """The state of the attempts to connect to one host or jump host."""

    machine: str  # its name in messages
    patience: float  # seconds to keep retrying; one attempt is always made
    attempts: Attempts
    last_error: SshError | None = None  # re-raised until `next_attempt_at`
    next_attempt_at: float = -inf
    was_silent: bool = False
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)


class Connections:
    """SSH connections to hosts. Each is opened on first use and stays open for the whole run."""

    def __init__(
        self,
        targets: tuple[DesiredMember, ...],
        limits: DesiredLimits,
        patience: float | None = None,
        run: str = "",
        turn: float = 0,
    ) -> None:
        if patience is None:
            patience = limits.connect
        self._names = tuple(target.name for target in targets)
        self._access = {target.name: target.host for target in targets}
        self._limits = limits
        self._attempt_seconds = max(ATTEMPT, limits.observe / ATTEMPTS)
        self._open: dict[SshAccess, asyncssh.SSHClientConnection] = {}
        self._taken: list[Route] = []  # they can have several connections to one jump host
        self._dialers = {
            jump: _Dialer(jump_host_name(jump), patience, Attempts(is_vm=False))
            for target in targets
            for jump in target.host.with_jump_hosts[1:]
        } | {
            target.host: _Dialer(target.name, patience, Attempts(is_vm=target.data_volume))
            for target in reversed(targets)
        }
        self._overflows = {
            access: Overflow(name, partial(self._connect_when_due, access))
            for name, access in self._access.items()
        }
        self._shells = {
            name: Shells(name, access, self._overflows[access].start_command)
            for name, access in self._access.items()
        }
        self._host_locks = HostLocks(self, run, turn)  # waits `turn` seconds for another run

    async def __aenter__(self) -> Self:
        """Take over the connections that `hand_over` kept, without opening new ones."""
        for access in set(self._access.values()):
            if route := take_route(access):
                self._taken.append(route)
                self._open[access] = route[access]
        for access, dialer in self._dialers.items():
            dialer.was_silent |= not dialer.patience and was_just_silent(access)
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Unlock all hosts and close all connections."""
        await self._host_locks.end()
        for overflow in self._overflows.values():
            overflow.close()
        for route in (self._open, *self._taken):
            close_route(route)

    def hand_over(self) -> None:
        """Keep the SSH connection open for the next `Connections`. Requires exactly one host."""
        [access] = self._access.values()
        if access in self._open and not self._taken:
            keep_route(access, self._open)
            self._open = {}

    def count_silence(self, name: str, seconds: float) -> None:
        """Shorten a host's connection timeout by the `seconds` it has already been unreachable."""
        dialer = self._dialers[self._access[name]]
        dialer.patience = max(0, dialer.patience - int(seconds))
        dialer.was_silent = True

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the members on these hosts."""
        return self._names

    def is_logged_in(self, name: str) -> bool:
        """Return whether an SSH connection to the member's host is open."""
        connection = self._open.get(self._access[name])
        return connection is not None and not connection.is_closed()

    async def is_port_open(self, name: str, port: int) -> bool:
        """Return whether this machine can connect to this TCP port at the host's SSH address."""
        try:
            async with asyncio.timeout(GLANCE):
                _, writer = await asyncio.open_connection(self._access[name].address, port)
        except OSError:
            return False
        writer.close()
        return True

    async def sleep(self, seconds: float) -> None:
        """Sleep for this many seconds."""
        await asyncio.sleep(seconds)

    def clock(self) -> float:
        """Return the time of a monotonic clock, in seconds."""
        return asyncio.get_running_loop().time()

    async def lock(self, names: Iterable[str]) -> bool:
        """Lock the reachable hosts in `names` against other runs. Return whether a lock is new."""
        return await self._host_locks.take(names)

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:
        """Run the script as root on the member's host, and return its standard output.

        Raise UnreachableError or ScriptError on failure. The default timeout is limits.step.
        """
        key = "limits.observe" if seconds == self._limits.observe else ""
        if seconds is None:
            seconds, key = self._limits.step, "limits.step"
        if name in self._host_locks:
            script = script.with_signature(self._host_locks.run, seconds)
        async with self._connection_to(name) as connection, time_limit(seconds, script, key):
            result = await self._shells[name].run(connection, script)
        login_output, begun, output = str(result.stdout or "").partition(BEGUN)
        if result.exit_status != 0 or not begun:
            raise await self._script_error(name, script, result, login_output)
        return output

    async def open_session(self, name: str, script: Script) -> SshSession:
        """Start the script as root and wait for its first line. Raise the same errors as `run`."""
        seconds = max(ANSWER, self._limits.observe)
        async with self._connection_to(name) as connection, time_limit(seconds, script):
            process = await self._shells[name].start(connection, script)
            login_output = ""
            try:
                await process.stdout.readuntil(BEGUN)
                first_line = (await process.stdout.readline()).strip()
                if first_line:
                    await process.stderr.readuntil(BEGUN)
                    return SshSession(name, script.name, connection, process, first_line)
            except asyncio.IncompleteReadError as error:
                login_output = str(error.partial)
            result = await process.wait()
        raise await self._script_error(name, script, result, login_output)

    @asynccontextmanager
    async def _connection_to(self, name: str) -> AsyncIterator[asyncssh.SSHClientConnection]:
        """Yield the connection to a host, and convert connection errors to UnreachableError."""
        access = self._access[name]
        try:
            yield await self._reuse_or_connect(access)
        except SshError as error:
            await self._disconnect(access)
            raise error.unreachable(name, same_as=self._dialers[access].machine) from None
        except (OSError, asyncssh.Error) as error:
            await self._disconnect(access)
            if isinstance(error, ScriptTimeoutError):
                raise UnreachableError(name, f"{LOGIN_WORKED} {error}", is_slow=True) from None
            raise session_error(name, error) from None

    async def _script_error(
        self, name: str, script: Script, result: asyncssh.SSHCompletedProcess, login_output: str
    ) -> OperationError:
        """Return the error for a failed script. `login_output` is stdout from before it started."""
        access = self._access[name]
        code = await own_exit_code(result, self._open.get(access))
        if code is None:
            await self._disconnect(access)
            lost = f"the connection was lost while '{script.name}' ran"
            return UnreachableError(name, Failure(name, Stage.SESSION, lost))
        login_errors, begun, stderr = str(result.stderr or "").partition(BEGUN)
        if not begun:
            return no_shell_error(name, access.user, f"{login_output}\n{login_errors}", code)
        return script_error(name, script.name, code, stderr)

    async def _disconnect(self, access: SshAccess) -> None:
        self._overflows[access].close()
        connection = self._open.pop(access, None)
        if connection is not None:
            connection.abort()
            await connection.wait_closed()

    async def _reuse_or_connect(self, access: SshAccess) -> asyncssh.SSHClientConnection:
        dialer = self._dialers[access]
        async with dialer.lock:
            if access not in self._open or self._open[access].is_closed():
                self._open[access] = await self._connect_when_due(access)
                dialer.patience = 0  # the host has booted: from now on do not wait for it
                dialer.was_silent = False
                dialer.attempts = Attempts(is_vm=dialer.attempts.is_vm)
            return self._open[access]

    async def _connect_when_due(self, access: SshAccess) -> asyncssh.SSHClientConnection:
        """Open a connection, or re-raise the last error if the next attempt is not due yet."""
        dialer = self._dialers[access]
        began = self.clock()
        if dialer.last_error is not None and began < dialer.next_attempt_at:
            raise dialer.last_error
        try:
            return await self._connect_with_retries(access)
        except SshError as error:
            dialer.patience = 0  # wait only once
            is_silent = error.is_timeout and error.failure.stage == Stage.CONNECTION
            if is_silent and not dialer.was_silent:
                note_silence(access)
            took = self.clock() - began
            pause = max(min(took, ATTEMPT), min(dialer.attempts.pause, REFUSED))
            dialer.next_attempt_at = self.clock() + pause
            dialer.last_error = error
            raise

    async def _connect_with_retries(self, access: SshAccess) -> asyncssh.SSHClientConnection:
        """Open a connection, retrying for `patience` seconds because the host may be booting."""
        dialer = self._dialers[access]
        seconds = self._attempt_seconds
        tcp_seconds = GLANCE if dialer.was_silent else seconds
        name = dialer.machine if dialer.machine in self._access else ""
        # A busy VM answers as slowly after the login as before it.
        keepalive = min(seconds, ANSWER) if dialer.attempts.is_vm else KEEPALIVE

        async def connect() -> asyncssh.SSHClientConnection:
            tunnel = await self._open_tunnel(access.jump) if access.jump else None
            waited = dialer.patience or seconds
            attempt = Attempt(dialer.machine, access, tunnel, seconds, tcp_seconds, waited)
            try:
                options = host_key_options(access) | {"keepalive_interval": keepalive}
                async with login_keys(access, name) as keys:
                    return await dial(attempt, keys, options)
            except asyncssh.KeyImportError:
                raise NoKeyError(UNREADABLE_KEY) from None

        return await with_retries(connect, dialer.attempts, dialer.patience)

    async def _open_tunnel(self, jump: SshAccess) -> asyncssh.SSHClientConnection:
        """Return the connection to a jump host, or raise its error for the host behind it.

        If the jump host is silent, that host may be lost with it. Otherwise, it counts as existing.
        """
        try:
            return await self._reuse_or_connect(jump)
        except SshError as error:
            refused = error.refused or error.has_other_host_key
            raise SshError(error.failure, refused, error.exists, is_final=True) from None
