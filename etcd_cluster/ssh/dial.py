"""Makes one attempt to log in to a host, and reports how far it got."""

import asyncio
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from etcd_cluster.advice.failure import THIS_MACHINE, Failure
from etcd_cluster.ssh.algorithms import algorithm_advice, has_other_host_key
from etcd_cluster.ssh.errors import SshError, Stage, error_words
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.proxy import ProxyProcess
from etcd_cluster.state.desired import SshAccess

REJECTED = "the host rejects the SSH user or key"
CLOSED = "the host closed the connection"
OTHER_HOST_KEY = "the host has another SSH host key than expected"
COMPARE_HOST_KEY = (
    "Either the host was reinstalled, or another machine answers in its place, "
    "which may be an attack.\n"
    "On the console of the host, run (in FIPS mode, with ssh_host_ecdsa_key.pub):\n"
    "  ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub\n"
    "If the host has a new key, write the new key into `host_key` (members of kind ssh, jump hosts)"
)
TOO_MANY_KEYS = (
    "This machine has more keys than sshd tries. "
    "Name the right one for this host in ~/.ssh/config, with IdentityFile and IdentitiesOnly"
)
ALLOW_FORWARDING = (
    "Allow it there: see AllowTcpForwarding and PermitOpen in sshd_config, "
    "and the options of the key in authorized_keys"
)
INCREASE_LIMIT = "If the host is only busy, increase limits.observe"
BANNER_LENGTH = 300  # characters. PAM's reason follows the legal notice, which can be long
CLOSINGS = (ConnectionError, asyncssh.ConnectionLost)


@dataclass(frozen=True)
class Attempt:
    """Where one attempt to connect goes, and how long it may take."""

    machine: str  # the host's name in messages
    access: SshAccess
    tunnel: asyncssh.SSHClientConnection | None  # to its jump host
    seconds: float
    tcp_seconds: float  # until the TCP connection exists. A proxy command hides that moment
    waited: float  # seconds that all attempts have taken if this last one times out


class _Client(asyncssh.SSHClient):
    """Records the stage that a connection has reached, and what the host has sent until then."""

    def __init__(self, attempt: Attempt) -> None:
        self.stage = Stage.CONNECTION
        self.banners = ""
        self.host_key = ""
        self.limit = asyncio.timeout(attempt.tcp_seconds)
        self.proxy = ProxyProcess(attempt.access) if attempt.access.proxy_command else None
        self._deadline = asyncio.get_running_loop().time() + attempt.seconds
        self._connection: asyncssh.SSHClientConnection | None = None

    @property
    def has_greeting(self) -> bool:
        """Whether the host has sent its version of SSH."""
        return bool(self._connection and self._connection.get_extra_info("server_version"))

    def connection_made(self, conn: asyncssh.SSHClientConnection) -> None:
        self._connection = conn
        self.stage = Stage.HANDSHAKE
        with suppress(RuntimeError):  # the attempt has just ended
            self.limit.reschedule(self._deadline)

    def validate_host_public_key(
        self, _host: str, _addr: str, _port: int, key: asyncssh.SSHKey
    ) -> bool:
        """Reject the key. asyncssh calls this only for a key that is not pinned."""
        self._record(key)
        return False

    def begin_auth(self, _username: str) -> None:
        self.stage = Stage.LOGIN
        if self._connection and (key := self._connection.get_server_host_key()):
            self._record(key)

    def auth_banner_received(self, msg: str, _lang: str) -> None:
        self.banners = f"{self.banners} {msg}"[-BANNER_LENGTH:]

    def connection_lost(self, _exc: Exception | None) -> None:
        if self.proxy:
            self.proxy.end()

    def _record(self, key: asyncssh.SSHKey) -> None:
        self.host_key = " ".join(key.export_public_key().decode().split()[:2])


async def dial(
    attempt: Attempt, keys: Sequence[asyncssh.SSHKeyPair] | None, options: Mapping[str, Any]
) -> asyncssh.SSHClientConnection:
    """Log in with `keys`, or raise SshError. `options` are for asyncssh, and verify the host."""
    client = _Client(attempt)
    try:
        async with client.limit:
            return await asyncssh.connect(
                attempt.access.address,
                attempt.access.port,
                username=attempt.access.user,
                tunnel=attempt.tunnel,
                sock=client.proxy.socket if client.proxy else None,
                client_factory=lambda: client,
                client_keys=keys,
                preferred_auth="publickey",
                agent_path=None,  # `login_keys` uses the agent: it decides on the order of keys
                config=None,  # ~/.ssh/config must not change a connection
                utf8_decode_errors="replace",  # a banner can have any encoding
                **options,
            )
    except BaseException as error:
        client.connection_lost(None)
        if isinstance(error, OSError | asyncssh.Error | UnicodeError):
            on_route = _route_error(error, attempt, client)
            raise on_route or _host_error(error, attempt, client) from None
        raise


def jump_host_name(jump: SshAccess) -> str:
    """Return the name of a jump host in messages."""
    return f"the jump host {jump.address}"


def _route_error(error: Exception, attempt: Attempt, client: _Client) -> SshError | None:
    """Return the error if it belongs to the proxy command or the jump host, not to the host."""
    proxy, jump = client.proxy, attempt.access.jump
    is_timeout = isinstance(error, TimeoutError)
    if proxy and client.stage != Stage.LOGIN and (is_timeout or isinstance(error, CLOSINGS)):
        problem = "it exited before the login"
        if is_timeout:
            problem = f"no answer through it within {attempt.waited:g} s"
        elif proxy.cannot_start:
            problem = "it cannot start"
        failure = Failure(THIS_MACHINE, Stage.PROXY, problem, proxy.output)
        return SshError(failure, refused=proxy.cannot_start, is_timeout=is_timeout)
    if not (jump and isinstance(error, asyncssh.ChannelOpenError)):
        return None
    if error.code == asyncssh.OPEN_ADMINISTRATIVELY_PROHIBITED:
        failure = Failure(
            jump_host_name(jump),
            Stage.FORWARDING,
            "it is administratively prohibited",
            error.reason,
            advice=ALLOW_FORWARDING,
        )
        return SshError(failure, refused=True)
    problem = f"{jump_host_name(jump)} cannot connect"
    return SshError(Failure(attempt.machine, Stage.CONNECTION, problem, error.reason))


def _host_error(error: Exception, attempt: Attempt, client: _Client) -> SshError:
    """Return the error of the host itself. A verified host key proves that it exists."""

    def failed(problem: str, advice: str = "", **flags: bool) -> SshError:
        failure = Failure(attempt.machine, client.stage, problem, client.banners, advice=advice)
        flags.setdefault("exists", client.stage == Stage.LOGIN)
        return SshError(failure, presented_key=client.host_key, **flags)

    has_answered = client.stage != Stage.CONNECTION
    if isinstance(error, TimeoutError):
        problem = f"no answer to SSH within {attempt.waited:g} s"
        return failed(problem, INCREASE_LIMIT if has_answered else "", is_timeout=True)
    if has_other_host_key(error):
        return failed(OTHER_HOST_KEY, COMPARE_HOST_KEY, has_other_host_key=True)
    if advice := algorithm_advice(error):
        return failed("the host and this program have no common algorithm", advice, refused=True)
    if isinstance(error, asyncssh.PermissionDenied):
        return failed(REJECTED, refused=True)
    if "Too many authentication failures" in str(error):
        return failed(str(error), TOO_MANY_KEYS, refused=True)
    if isinstance(error, ConnectionResetError) or (has_answered and isinstance(error, CLOSINGS)):
        return failed(CLOSED, exists=True, is_dropped=not client.has_greeting)
    return failed(error_words(error))
