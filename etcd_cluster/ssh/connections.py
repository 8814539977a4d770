"""Opens, keeps and retries the connections to hosts, and runs scripts on them."""

import asyncio
import logging
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from math import inf
from types import TracebackType
from typing import Any, Self

from etcd_cluster.advice.errors import LOGIN_WORKED, OperationError, UnreachableError
from etcd_cluster.ssh.algorithms import OtherHostKeyError, PinningClient, has_other_host_key
from etcd_cluster.ssh.attempts import Attempts, SlowLoginError
from etcd_cluster.ssh.auth import (
    NoAccessError,
    connect_options,
    failure_kind,
    failure_reason,
    is_host_present,
    is_login_refused,
    jump_host_error,
    login_keys,
)
from etcd_cluster.ssh.handover import Route, close_route, keep_route, take_route
from etcd_cluster.ssh.host_lock import HostLocks
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.no_shell import WrongPasswordError, no_shell_error
from etcd_cluster.ssh.overflow import Overflow
from etcd_cluster.ssh.proxy import ProxyProcess
from etcd_cluster.ssh.script import BEGUN, Script
from etcd_cluster.ssh.session import (
    ERROR_LENGTH,
    ScriptTimeoutError,
    SshSession,
    own_exit_code,
    script_error,
    time_limit,
)
from etcd_cluster.ssh.shells import Shells
from etcd_cluster.ssh.sudo import SudoError
from etcd_cluster.state.desired import DesiredLimits, DesiredMember, SshAccess

ATTEMPT = 5.0  # seconds for one attempt to connect, and the longest time until the next one
ATTEMPTS = 4  # at least so many attempts fit into limits.observe
GLANCE = 1.0  # seconds in which a host that was silent before must accept the TCP connection
REFUSED = 30.0  # seconds until a new attempt after a refused login
ANSWER = 30.0  # seconds for the first line of a session, unless limits.observe is longer

# The errors of asyncssh are raised, and reported with the texts of auth.py.
logging.getLogger("asyncssh").setLevel(logging.CRITICAL)


@dataclass
class _Dialer:
    """The state of the attempts to connect to one host or jump host."""

    patience: float  # seconds to keep retrying; one attempt is always made
    attempts: Attempts
    last_error: Exception | None = None  # re-raised until `next_attempt_at`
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
        self._dialers: dict[SshAccess, _Dialer] = {}
        for target in targets:
            for access in target.host.with_jump_hosts:
                self._dialers.setdefault(access, _Dialer(patience, Attempts(is_vm=False)))
            self._dialers[target.host].attempts.is_vm = target.data_volume
        self._overflows = {
            access: Overflow(partial(self._connect_when_due, access))
            for access in self._access.values()
        }
        self._shells = {
            name: Shells(access, self._overflows[access].start_command)
            for name, access in self._access.items()
        }
        self._host_locks = HostLocks(self, run, turn)  # waits `turn` seconds for another run

    async def __aenter__(self) -> Self:
        """Take over the connections that `hand_over` kept, without opening new ones."""
        for access in set(self._access.values()):
            if route := take_route(access):
                self._taken.append(route)
                self._open[access] = route[access]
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
        except SudoError as error:
            if error.refusal_file:
                raise WrongPasswordError(name, str(error), error.refusal_file) from None
            raise UnreachableError(name, str(error), refused=True) from None
        except (OSError, asyncssh.Error, asyncssh.KeyImportError, TimeoutError) as error:
            await self._disconnect(access)
            if isinstance(error, ScriptTimeoutError):
                raise UnreachableError(name, f"{LOGIN_WORKED} {error}", is_slow=True) from None
            raise UnreachableError(
                name,
                failure_reason(error),
                refused=is_login_refused(error),
                exists=is_host_present(error),
                has_other_host_key=has_other_host_key(error),
                presented_key=error.key if isinstance(error, OtherHostKeyError) else "",
                kind=failure_kind(error),
            ) from None

    async def _script_error(
        self, name: str, script: Script, result: asyncssh.SSHCompletedProcess, login_output: str
    ) -> OperationError:
        """Return the error for a failed script. `login_output` is stdout from before it started."""
        access = self._access[name]
        code = await own_exit_code(result, self._open.get(access))
        if code is None:
            await self._disconnect(access)
            return UnreachableError(name, f"the connection was lost while '{script.name}' ran")
        login_errors, begun, stderr = str(result.stderr or "").partition(BEGUN)
        if not begun:
            output = (login_errors.strip() or login_output.strip())[-ERROR_LENGTH:]
            return no_shell_error(name, access.user, output)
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
                dialer.attempts = Attempts(is_vm=dialer.attempts.is_vm, answered=True)
            return self._open[access]

    async def _connect_when_due(self, access: SshAccess) -> asyncssh.SSHClientConnection:
        """Open a connection, or re-raise the last error if the next attempt is not due yet."""
        dialer = self._dialers[access]
        began = self.clock()
        if dialer.last_error is not None and began < dialer.next_attempt_at:
            raise dialer.last_error
        try:
            return await self._connect_with_retries(access)
        except (OSError, asyncssh.Error, TimeoutError) as error:
            took = self.clock() - began
            pause = max(min(took, ATTEMPT), min(dialer.attempts.pause, REFUSED))
            dialer.next_attempt_at = self.clock() + pause
            dialer.last_error = error
            raise

    async def _connect_with_retries(self, access: SshAccess) -> asyncssh.SSHClientConnection:
        """Open a connection, retrying for `patience` seconds because the host may be booting."""
        dialer = self._dialers[access]
        deadline = self.clock() + dialer.patience
        options = connect_options(access)
        name = next((name for name, host in self._access.items() if host == access), "")
        if dialer.attempts.is_vm:  # a busy VM answers as slowly after the login as before it
            options["keepalive_interval"] = min(self._attempt_seconds, ANSWER)
        tcp_seconds = GLANCE if dialer.was_silent else self._attempt_seconds
        while True:
            try:
                tunnel = await self._open_tunnel(access.jump) if access.jump else None
                async with login_keys(access, name) as keys:
                    attempt = options | {"client_keys": keys, "tunnel": tunnel}
                    return await _connect(access, attempt, self._attempt_seconds, tcp_seconds)
            except asyncssh.HostKeyNotVerifiable, NoAccessError:
                raise
            except (OSError, asyncssh.Error, TimeoutError) as error:
                dialer.attempts.add(error)
                pause = dialer.attempts.pause_within(deadline - self.clock())
                if pause == inf:
                    waited = dialer.patience or self._attempt_seconds
                    dialer.patience = 0  # wait only once
                    raise dialer.attempts.reason(error, waited) from None
            await asyncio.sleep(pause)

    async def _open_tunnel(self, jump: SshAccess) -> asyncssh.SSHClientConnection:
        """Return the connection to a jump host, or raise NoAccessError with its address."""
        try:
            return await self._reuse_or_connect(jump)
        except (OSError, asyncssh.Error, asyncssh.KeyImportError, TimeoutError) as error:
            raise jump_host_error(jump, error) from None


@dataclass
class _LoginTimer(PinningClient):
    """An SSH client that extends the attempt's timeout once the TCP connection is established."""

    limit: asyncio.Timeout
    deadline: float
    is_port_open: bool = False

    def connection_made(self, _connection: asyncssh.SSHClientConnection) -> None:
        self.is_port_open = True
        with suppress(RuntimeError):  # the attempt has just ended
            self.limit.reschedule(self.deadline)


async def _connect(
    access: SshAccess, options: dict[str, Any], seconds: float, tcp_seconds: float
) -> asyncssh.SSHClientConnection:
    """Try to connect once. `tcp_seconds` does not apply to a proxy command, which hides TCP."""
    if not access.proxy_command:
        deadline = asyncio.get_running_loop().time() + seconds
        timer = _LoginTimer(asyncio.timeout(tcp_seconds), deadline)
        try:
            async with timer.limit:
                return await asyncssh.connect(**options, client_factory=lambda: timer)
        except TimeoutError as error:
            raise SlowLoginError if timer.is_port_open else error from None
    proxy = ProxyProcess(access)
    with proxy.connecting(seconds):
        async with asyncio.timeout(seconds):
            return await asyncssh.connect(
                **options, sock=proxy.socket, client_factory=lambda: proxy
            )
