"""Makes the first connections to hosts, with the same SSH client and scripts as later runs."""

import asyncio
import socket
from collections.abc import Awaitable, Mapping, Sequence
from contextlib import suppress
from functools import partial

from etcd_cluster.advice.errors import OperationError, UnreachableError
from etcd_cluster.advice.failure import Failure
from etcd_cluster.common.text_layout import paragraphs, with_commands, with_period
from etcd_cluster.project.init.host_keys import PresentedKey, key_type, wanted_types
from etcd_cluster.ssh import openssh
from etcd_cluster.ssh.attempts import Attempts, with_retries
from etcd_cluster.ssh.auth import RSA_SIGNATURES
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.dial import Attempt, dial
from etcd_cluster.ssh.errors import SshError, Stage, error_words
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.openssh import Destination, KnownKey
from etcd_cluster.state.desired import DesiredLimits, DesiredMember, SshAccess

ANSWER = 10.0  # seconds
MARK = "etcd-cluster-connection"  # the login shell may print other lines

Tunnel = asyncssh.SSHClientConnection | None


class FirstConnections(Connections):
    """Connections to hosts that are not members yet."""

    def __init__(self, logins: Mapping[str, SshAccess]) -> None:
        targets = tuple(
            DesiredMember(name=name, address=login.address, host=login, host_identity="")
            for name, login in logins.items()
        )
        super().__init__(targets, DesiredLimits(), patience=0)

    async def log_in(self, name: str) -> asyncssh.SSHClientConnection:
        """Return an open connection to the host, or raise UnreachableError."""
        async with self._connection_to(name) as connection:
            return connection

    async def connected_address(self, name: str) -> str:
        """Return the IP address that the SSH connection goes to, or "" if it is unknown."""
        access = self._access[name]
        async with self._connection_to(name) as connection, asyncio.timeout(ANSWER):
            if access.jump is None and not access.proxy_command:
                return str(connection.get_extra_info("peername")[0])
            if _is_address(access.address):
                return access.address
            # The name is resolved remotely. A script cannot read SSH_CONNECTION: sudo hides it.
            result = await connection.run(f"echo {MARK} $SSH_CONNECTION", errors="replace")
        fields = str(result.stdout).partition(MARK)[2].split()
        return "".join(fields[2:3])

    async def jump_address(self, name: str) -> str:
        """Return the IP address of the jump host `name`, or its host name if behind a proxy."""
        access, connection = self._access[name], await self.log_in(name)
        if access.jump or access.proxy_command:
            return access.address  # it may not allow commands, so it cannot be asked
        return str(connection.get_extra_info("peername")[0])


def _is_address(host: str) -> bool:
    with suppress(OSError):
        return bool(socket.getaddrinfo(host, None, flags=socket.AI_NUMERICHOST))
    return False


async def gather_results[T](
    work: Mapping[Destination, Awaitable[T]],
) -> tuple[dict[Destination, T], dict[Destination, UnreachableError]]:
    """Await each host's task, and return the results and the UnreachableErrors, both by host."""
    results: dict[Destination, T] = {}
    failures: dict[Destination, UnreachableError] = {}
    outcomes = await asyncio.gather(*work.values(), return_exceptions=True)
    for host, outcome in zip(work, outcomes, strict=True):
        if isinstance(outcome, UnreachableError):
            failures[host] = outcome
        elif isinstance(outcome, BaseException):
            raise outcome
        else:
            results[host] = outcome
    return results, failures


async def read_host_keys(
    hosts: Sequence[Destination], tunnels: Mapping[Destination | None, Tunnel]
) -> dict[Destination, PresentedKey]:
    """Return each host's SSH host key, or raise OperationError listing all failed hosts."""
    scans = {host: _presented_key(host, tunnels.get(host.jump)) for host in hosts}
    presented, failures = await gather_results(scans)
    if not failures:
        return presented
    lines = [
        with_period(f"{host.typed} ({host.place}): {error.reason}")
        for host, error in failures.items()
    ]
    problem, fix = "the SSH login failed on at least one host.", ""
    if not all(error.refused for error in failures.values()):  # a rejection includes its own fix
        problem, fix = "not every host answers.", "Correct the name, or make the host reachable. "
    raise OperationError(paragraphs([problem, *lines, f"{fix}Then run the command again."]))


async def _presented_key(host: Destination, tunnel: Tunnel) -> PresentedKey:
    known_as, known = await _known_keys(host)
    if key := await _certified_key(host, tunnel):
        return PresentedKey(key=key, known_as=known_as, known=known, is_certified=True)
    wanted = wanted_types(known)
    # Without a common type of key, a host may close the connection without a reason.
    key = await _scan(host, [*wanted, *RSA_SIGNATURES], tunnel)
    if key_type(key) not in wanted:
        reason = with_commands(
            "it has no ed25519 or ecdsa host key.\nOn the host, run as root", "ssh-keygen -A"
        )
        raise UnreachableError(host.typed, reason, refused=True)
    rsa_key = ""
    if {key_type(entry.key) for entry in known} == {"ssh-rsa"}:
        rsa_key = await _scan(host, [*RSA_SIGNATURES, *wanted], tunnel)
    return PresentedKey(key=key, known_as=known_as, known=known, rsa_key=rsa_key)


async def _known_keys(host: Destination) -> tuple[str, list[KnownKey]]:
    """Return the name under which known_hosts lists the host, and its entries.

    If the host name has no entries, try the host's IP addresses.
    """
    if known := _own_keys(host.known_as, host):
        return host.known_as, known
    is_own_name = host.known_as == openssh.known_hosts_name(host.hostname, host.port)
    if is_own_name and host.jump is None and not host.proxy_command:
        for address in await _addresses(host.hostname):
            name = openssh.known_hosts_name(address, host.port)
            if known := _own_keys(name, host):
                return name, known
    return host.known_as, []


def _own_keys(name: str, host: Destination) -> list[KnownKey]:
    known = openssh.read_known_keys(name, host.known_hosts_files)
    return [entry for entry in known if not entry.is_authority]


async def _certified_key(host: Destination, tunnel: Tunnel) -> str:
    """Return the key in the host's certificate if a CA in known_hosts signed it, otherwise ""."""
    principal = host.key_alias or host.hostname
    names = {host.known_as, principal}
    known = [one for name in names for one in openssh.read_known_keys(name, host.known_hosts_files)]
    # Only ssh reads the list of RevokedHostKeys, so then the user decides.
    if host.has_revocation_list or not any(one.is_authority for one in known):
        return ""
    lines = [f"@cert-authority * {one.key}\n" for one in known if one.is_authority]
    lines += [f"@revoked * {one.key}\n" for one in known if one.is_revoked]
    error = await _try_without_key(
        host,
        tunnel,
        known_hosts="".join(lines).encode(),
        host_key_alias=principal,
        server_host_key_algs=[f"{kind}-cert-v01@openssh.com" for kind in wanted_types([])],
    )
    return error.presented_key if error and error.failure.stage == Stage.LOGIN else ""


async def _try_without_key(host: Destination, tunnel: Tunnel, **options: object) -> SshError | None:
    """Connect without offering a key, and return the error, which has the host's key."""
    attempt = Attempt(host.typed, bare_access(host), tunnel, ANSWER, ANSWER, ANSWER)
    try:
        connect = partial(dial, attempt, None, options)
        (await with_retries(connect, Attempts(is_vm=False), patience=0)).abort()
    except SshError as error:
        return error
    return None


def bare_access(host: Destination) -> SshAccess:
    """Return the host's address, port, user and route, without keys."""
    return SshAccess(
        address=host.hostname,
        port=host.port,
        user=host.user,
        host_key="",
        jump=bare_access(host.jump) if host.jump else None,
        proxy_command=host.proxy_command,
    )


async def _addresses(hostname: str) -> list[str]:
    try:
        entries = await asyncio.get_running_loop().getaddrinfo(hostname, None)
    except (OSError, UnicodeError) as error:
        failure = Failure(hostname, "resolving the name", error_words(error))
        raise UnreachableError(hostname, failure) from None
    return list(dict.fromkeys(str(entry[4][0]) for entry in entries))


async def _scan(host: Destination, algorithms: Sequence[str], tunnel: Tunnel) -> str:
    """Return the host key for the first of `algorithms` that the host supports."""
    no_keys: tuple[list[asyncssh.SSHKey], ...] = ([], [], [])
    error = await _try_without_key(
        host, tunnel, known_hosts=no_keys, server_host_key_algs=list(algorithms)
    )
    if error and not error.has_other_host_key:
        raise error.unreachable(host.typed)
    return error.presented_key if error else ""
