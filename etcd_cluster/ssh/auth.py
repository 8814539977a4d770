"""Chooses the keys for an SSH login: the host key that is expected, and the keys to offer."""

import asyncio
import os
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace
from typing import Any

from etcd_cluster.advice.failure import THIS_MACHINE, Failure
from etcd_cluster.ssh.errors import SshError, Stage
from etcd_cluster.ssh.identity_file import identity_keys, identity_problem
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.own_keys import find_own_keys
from etcd_cluster.state.desired import SshAccess

RSA_SIGNATURES = ["rsa-sha2-512", "rsa-sha2-256"]  # an ssh-rsa key signs with these
AGENT = 5.0  # seconds that the SSH agent may take

UNREADABLE_KEY = (
    "`host_key` or `ssh.private_key` cannot be read: write both keys in the format of OpenSSH"
)
NO_KEY = (
    "there is no SSH key: no SSH agent has one, and ssh has no key file without a passphrase for "
    "this host. Load your key into an SSH agent with ssh-add"
)
NO_ANSWER = "the SSH agent (SSH_AUTH_SOCK) does not list its keys: restart the SSH agent"
UNUSABLE = "there is no usable SSH key"


class NoKeyError(SshError):
    """This machine has no key with which it could try to log in."""

    def __init__(self, problem: str) -> None:
        super().__init__(Failure(THIS_MACHINE, Stage.KEY, problem), refused=True)


def host_key_options(access: SshAccess) -> dict[str, Any]:
    """Return the options with which asyncssh accepts only the pinned host key."""
    host_key = asyncssh.import_public_key(access.host_key)
    key_type = access.host_key.split()[0]
    return {
        "known_hosts": ([host_key], [], []),
        "server_host_key_algs": RSA_SIGNATURES if key_type == "ssh-rsa" else [key_type],
    }


@asynccontextmanager
async def login_keys(
    access: SshAccess, name: str = ""
) -> AsyncIterator[Sequence[asyncssh.SSHKeyPair]]:
    """Yield the SSH keys to offer to the host `name`, starting with that of `identity_file`.

    If the host rejects them, add a reason that their files show, such as an expired certificate.
    """
    file = access.identity_file
    async with AsyncExitStack() as stack:
        keys: Sequence[asyncssh.SSHKeyPair] = ()
        try:
            keys = _stored_keys(access) or await stack.enter_async_context(_own_keys(access, name))
        except NoKeyError:
            if not file:
                raise
        keys = _distinct([*(identity_keys(file, keys) if file else []), *keys])
        if not keys:
            raise NoKeyError(f"{UNUSABLE}: {identity_problem(file, keys)}")
        try:
            yield keys
        except SshError as error:
            is_rejection = error.refused and error.failure.stage == Stage.LOGIN
            if is_rejection and (problem := identity_problem(file, keys)):
                both = f"{error.failure.problem}: {problem}"
                error.failure = replace(error.failure, problem=both)
            raise


def _stored_keys(access: SshAccess) -> Sequence[asyncssh.SSHKeyPair]:
    if access.private_key is not None:
        key = asyncssh.import_private_key(access.private_key.get_secret_value())
        return asyncssh.load_keypairs([key])
    if access.key_name:
        raise NoKeyError(f"there is no SSH key: set ssh.private_keys.{access.key_name}")
    return ()


@asynccontextmanager
async def _own_keys(access: SshAccess, name: str) -> AsyncIterator[Sequence[asyncssh.SSHKeyPair]]:
    """Yield the operator's keys: those of the SSH agent, then those in files."""
    own = await asyncio.to_thread(find_own_keys, access.address, name)
    async with AsyncExitStack() as stack:
        keys: list[asyncssh.SSHKeyPair] = []
        failure = NoKeyError(NO_KEY)
        try:
            keys += await stack.enter_async_context(agent_keys(access.agent, own.agent))
        except NoKeyError as error:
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

    Raise NoKeyError if there are none.
    """
    socket = _agent_socket(sockets)
    if not socket:
        raise NoKeyError(NO_KEY)
    try:
        agent = await asyncssh.connect_agent(socket)
    except OSError:
        raise NoKeyError(NO_KEY) from None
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
        raise NoKeyError(NO_ANSWER) from None
    if not keys:
        raise NoKeyError(NO_KEY)
    return keys
