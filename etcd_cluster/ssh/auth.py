"""SSH authentication: connection options, keys, jump hosts and error messages."""

import asyncio
import os
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from socket import gaierror
from typing import Any

from etcd_cluster.ssh.algorithms import algorithm_problem, has_other_host_key
from etcd_cluster.ssh.attempts import ClosedError, NoAnswerError
from etcd_cluster.ssh.failure_kinds import FailureKind
from etcd_cluster.ssh.identity_file import identity_keys, identity_problem
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.own_keys import find_own_keys
from etcd_cluster.state.desired import SshAccess

RSA_SIGNATURES = ["rsa-sha2-512", "rsa-sha2-256"]  # an ssh-rsa key signs with these
AGENT = 5.0  # seconds that the SSH agent may take

OTHER_HOST_KEY = (
    "the host has another SSH host key than expected. "
    "Either the host was reinstalled, or another machine answers in its place, "
    "which may be an attack.\n"
    "On the console of the host, run (in FIPS mode, with ssh_host_ecdsa_key.pub):\n"
    "  ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub\n"
    "If the host has a new key, write the new key into `host_key` (members of kind ssh, jump hosts)"
)
UNREADABLE_KEY = (
    "`host_key` or `ssh.private_key` cannot be read: write both keys in the format of OpenSSH"
)
NO_KEY = (
    "there is no SSH key: no SSH agent has one, and ssh has no key file without a passphrase for "
    "this host. Load your key into an SSH agent with ssh-add"
)
NO_ANSWER = "the SSH agent (SSH_AUTH_SOCK) does not list its keys: restart the SSH agent"
REJECTED = "the host rejects the SSH user or key"
UNUSABLE = "there is no usable SSH key"
TOO_MANY_KEYS = (
    "this machine has more keys than sshd tries. "
    "Name the right one for this host in ~/.ssh/config, with IdentityFile and IdentitiesOnly"
)
ADVICE = {  # by the class of asyncssh's error
    "KeyImportError": UNREADABLE_KEY,
    "PermissionDenied": REJECTED,
}
KINDS = {
    asyncssh.PermissionDenied: FailureKind.REJECTED,
    gaierror: FailureKind.UNRESOLVED,
    NoAnswerError: FailureKind.NO_ANSWER,
    ConnectionRefusedError: FailureKind.PORT_CLOSED,
    ClosedError: FailureKind.CLOSED_BY_HOST,
}
SYSTEM_ERRORS = {  # a jump host or a proxy command reports them only as text
    "Network is unreachable": FailureKind.NO_ROUTE,
    "No route to host": FailureKind.NO_ROUTE,
    "Connection refused": FailureKind.PORT_CLOSED,
}


class NoAccessError(OSError):
    """A connection failure whose cause is not on the host: a missing key, or the jump host."""

    def __init__(
        self,
        reason: str,
        *,
        refused: bool = True,
        exists: bool = True,
        kind: str = FailureKind.NO_KEY,
    ) -> None:
        super().__init__(reason)
        # All as in UnreachableError.
        self.refused = refused
        self.exists = exists
        self.kind = kind


def _rejection(cause: str) -> NoAccessError:
    return NoAccessError(f"{REJECTED}: {cause}", kind=FailureKind.REJECTED_WITH_CAUSE)


def connect_options(access: SshAccess) -> dict[str, Any]:
    """Return the asyncssh options for a host, except for the client keys and the tunnel."""
    host_key = asyncssh.import_public_key(access.host_key)
    key_type = access.host_key.split()[0]
    return {
        "host": access.address,
        "port": access.port,
        "username": access.user,
        "known_hosts": ([host_key], [], []),
        "server_host_key_algs": RSA_SIGNATURES if key_type == "ssh-rsa" else [key_type],
        "config": None,  # ~/.ssh/config must not change a connection
        "preferred_auth": "publickey",
        "keepalive_interval": 5,
        "keepalive_count_max": 3,
        "agent_path": None,  # `login_keys` uses the agent: it decides on the order of keys
    }


@asynccontextmanager
async def login_keys(
    access: SshAccess, name: str = ""
) -> AsyncIterator[Sequence[asyncssh.SSHKeyPair]]:
    """Yield the SSH keys to offer to the host `name`, starting with that of `identity_file`.

    If the host rejects them for a known reason, such as an expired certificate, raise a
    NoAccessError that explains it.
    """
    file = access.identity_file
    async with AsyncExitStack() as stack:
        keys: Sequence[asyncssh.SSHKeyPair] = ()
        try:
            keys = _stored_keys(access) or await stack.enter_async_context(_own_keys(access, name))
        except NoAccessError:
            if not file:
                raise
        keys = _distinct([*(identity_keys(file, keys) if file else []), *keys])
        if not keys:
            raise NoAccessError(
                f"{UNUSABLE}: {identity_problem(file, keys)}", kind=FailureKind.UNUSABLE_KEY
            )
        try:
            yield keys
        except asyncssh.PermissionDenied:
            if problem := identity_problem(file, keys):
                raise _rejection(problem) from None
            raise
        except asyncssh.ProtocolError as error:
            if "Too many authentication failures" in error.reason:
                raise _rejection(TOO_MANY_KEYS) from None
            raise


def _stored_keys(access: SshAccess) -> Sequence[asyncssh.SSHKeyPair]:
    if access.private_key is not None:
        key = asyncssh.import_private_key(access.private_key.get_secret_value())
        return asyncssh.load_keypairs([key])
    if access.key_name:
        raise NoAccessError(f"there is no SSH key: set ssh.private_keys.{access.key_name}")
    return ()


@asynccontextmanager
async def _own_keys(access: SshAccess, name: str) -> AsyncIterator[Sequence[asyncssh.SSHKeyPair]]:
    """Yield the operator's keys: those of the SSH agent, then those in files."""
    own = await asyncio.to_thread(find_own_keys, access.address, name)
    async with AsyncExitStack() as stack:
        keys: list[asyncssh.SSHKeyPair] = []
        failure = NoAccessError(NO_KEY)
        try:
            keys += await stack.enter_async_context(agent_keys(access.agent, own.agent))
        except NoAccessError as error:
            failure = error
        for file in own.files:
            keys += identity_keys(file, keys)
        if not keys:
            raise failure
        yield [*(key for file in own.preferred for key in identity_keys(file, keys)), *keys]


def _distinct(keys: Sequence[asyncssh.SSHKeyPair]) -> list[asyncssh.SSHKeyPair]:
    """Return each key once, because sshd allows only a few attempts."""
    return list({key.public_data: key for key in keys}.values())


@asynccontextmanager
async def agent_keys(*sockets: str | None) -> AsyncIterator[Sequence[asyncssh.SSHKeyPair]]:
    """Yield the keys of the SSH agent at the first of `sockets` that exists, or at SSH_AUTH_SOCK.

    Raise NoAccessError if there are none.
    """
    socket = _agent_socket(sockets)
    if not socket:
        raise NoAccessError(NO_KEY)
    try:
        agent = await asyncssh.connect_agent(socket)
    except OSError:
        raise NoAccessError(NO_KEY) from None
    try:
        yield await _listed_keys(agent)
    finally:
        # Do not wait for the close: that raises an error if the agent has closed the connection.
        agent.close()


def _agent_socket(sockets: Sequence[str | None]) -> str:
    paths = (os.path.expanduser(os.path.expandvars(path)) for path in sockets if path)
    return next(filter(os.path.exists, paths), os.environ.get("SSH_AUTH_SOCK", ""))


async def _listed_keys(agent: asyncssh.SSHAgentClient) -> Sequence[asyncssh.SSHKeyPair]:
    try:
        async with asyncio.timeout(AGENT):
            keys = await agent.get_keys()
    except OSError, ValueError:  # asyncssh raises ValueError if the agent fails
        raise NoAccessError(NO_ANSWER) from None
    if not keys:
        raise NoAccessError(NO_KEY)
    return keys


def failure_reason(error: Exception) -> str:
    """Return a user-facing explanation of a connection error."""
    if isinstance(error, TimeoutError):
        return str(error) or "no answer within the time limit"
    if isinstance(error, gaierror):  # its error numbers are not errno values
        return f"its name cannot be resolved ({error.strerror})"
    if isinstance(error, OSError) and error.errno:
        return os.strerror(error.errno)
    if has_other_host_key(error):
        return OTHER_HOST_KEY
    class_name = type(error).__name__
    return ADVICE.get(class_name) or algorithm_problem(error) or str(error) or class_name


def failure_kind(error: Exception) -> str:
    """Return the `FailureKind` of a connection error, or an empty string if it has none."""
    if isinstance(error, NoAccessError):
        return error.kind
    if has_other_host_key(error):
        return FailureKind.OTHER_HOST_KEY
    text = os.strerror(error.errno) if isinstance(error, OSError) and error.errno else str(error)
    kinds = [kind for error_class, kind in KINDS.items() if isinstance(error, error_class)]
    kinds += [kind for message, kind in SYSTEM_ERRORS.items() if message in text]
    return kinds[0] if kinds else ""


def is_login_refused(error: Exception) -> bool:
    """Return whether retrying SSH is futile: a rejected or missing key, or no common algorithm."""
    if isinstance(error, NoAccessError):
        return error.refused
    if isinstance(error, asyncssh.PermissionDenied | asyncssh.KeyImportError):
        return True
    return bool(algorithm_problem(error))


def is_host_present(error: Exception) -> bool:
    """Return whether this SSH error means that the host must be treated as existing, not lost."""
    if is_login_refused(error) or isinstance(error, ClosedError):
        return True
    return isinstance(error, NoAccessError) and error.exists


def jump_host_error(jump: SshAccess, error: Exception) -> NoAccessError:
    """Return the error for a host whose jump host cannot be used.

    If the jump host is unreachable, the error allows that the host behind it no longer exists. If
    the jump host answers but cannot be used, the host is assumed to exist.
    """
    has_other_key = has_other_host_key(error)
    return NoAccessError(
        f"the connection to the jump host {jump.address} failed: {failure_reason(error)}",
        refused=is_login_refused(error) or has_other_key,
        exists=is_host_present(error) or has_other_key,
        kind=FailureKind.JUMP_HOST,
    )
