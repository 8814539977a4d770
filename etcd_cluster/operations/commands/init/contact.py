"""The first connections to hosts. They use the SSH client and the scripts of every later run."""

import asyncio
import socket
from collections.abc import Awaitable, Mapping, Sequence
from contextlib import suppress
from typing import TypeVar

from etcd_cluster.operations.commands.init import openssh
from etcd_cluster.operations.commands.init.host_keys import PresentedKey, key_type, wanted_types
from etcd_cluster.operations.commands.init.openssh import Destination, KnownKey
from etcd_cluster.operations.errors import OperationError, UnreachableError
from etcd_cluster.operations.ssh.auth import RSA_SIGNATURES, failure_reason
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.ssh.library import asyncssh
from etcd_cluster.operations.state.desired import DesiredLimits, DesiredMember, SshAccess

ANSWER = 10.0  # seconds
MARK = "etcd-cluster-connection"  # a login may print other lines

T = TypeVar("T")
Tunnel = asyncssh.SSHClientConnection | None


class FirstConnections(Connections):
    """Connections to hosts that are no members yet."""

    def __init__(self, logins: Mapping[str, SshAccess]) -> None:
        targets = tuple(
            DesiredMember(name=name, address=login.address, host=login, host_identity="")
            for name, login in logins.items()
        )
        super().__init__(targets, DesiredLimits(), patience=0)

    async def log_in(self, name: str) -> asyncssh.SSHClientConnection:
        """The open connection; UnreachableError if there is none."""
        async with self._connection_to(name) as connection:
            return connection

    async def connected_address(self, name: str) -> str:
        """The address that the connection goes to; empty if it is not known."""
        access = self._access[name]
        async with self._connection_to(name) as connection, asyncio.timeout(ANSWER):
            if access.jump is None:
                return str(connection.get_extra_info("peername")[0])
            if _is_address(access.address):
                return access.address
            # Only the jump host resolves this name. A script cannot ask: sudo hides the variable.
            result = await connection.run(f"echo {MARK} $SSH_CONNECTION", errors="replace")
        fields = str(result.stdout).partition(MARK)[2].split()
        return "".join(fields[2:3])

    def jump_address(self, name: str) -> str:
        """The address of the jump host of an open connection; empty if it has none."""
        jump = self._access[name].jump
        return str(self._open[jump].get_extra_info("peername")[0]) if jump else ""


def _is_address(host: str) -> bool:
    with suppress(OSError):
        return bool(socket.getaddrinfo(host, None, flags=socket.AI_NUMERICHOST))
    return False


async def gather_results(
    work: Mapping[Destination, Awaitable[T]],
) -> tuple[dict[Destination, T], dict[Destination, str]]:
    """The results of all hosts, and the reasons of those that failed."""
    results: dict[Destination, T] = {}
    failures: dict[Destination, str] = {}
    outcomes = await asyncio.gather(*work.values(), return_exceptions=True)
    for host, outcome in zip(work, outcomes, strict=True):
        if isinstance(outcome, UnreachableError):
            failures[host] = outcome.reason
        elif isinstance(outcome, BaseException):
            raise outcome
        else:
            results[host] = outcome
    return results, failures


async def read_host_keys(
    hosts: Sequence[Destination], tunnels: Mapping[Destination | None, Tunnel]
) -> dict[Destination, PresentedKey]:
    """The keys that the hosts present; OperationError with all hosts that do not answer."""
    scans = {host: _presented_key(host, tunnels.get(host.jump)) for host in hosts}
    presented, failures = await gather_results(scans)
    if failures:
        lines = [f"{host.typed} ({host.place}): {reason}." for host, reason in failures.items()]
        raise OperationError(
            "\n".join(["not every host answers.", *lines])
            + "\nCorrect the name, or make the host reachable. Then run the command again."
        )
    return presented


async def _presented_key(host: Destination, tunnel: Tunnel) -> PresentedKey:
    known_as, known = await _known_keys(host)
    wanted = wanted_types(known)
    # Without a common type of key, a host may close the connection without a reason.
    key = await _scan(host, [*wanted, *RSA_SIGNATURES], tunnel)
    if key_type(key) not in wanted:
        raise UnreachableError(
            host.typed, "it has no ed25519 or ecdsa host key: run 'ssh-keygen -A' on this host"
        )
    rsa_key = ""
    if {key_type(entry.key) for entry in known} == {"ssh-rsa"}:
        rsa_key = await _scan(host, [*RSA_SIGNATURES, *wanted], tunnel)
    return PresentedKey(key=key, known_as=known_as, known=known, rsa_key=rsa_key)


async def _known_keys(host: Destination) -> tuple[str, list[KnownKey]]:
    """The lines of known_hosts for the name of the host. Without any, those for its address."""
    if known := openssh.read_known_keys(host.known_as, host.known_hosts_files):
        return host.known_as, known
    is_own_name = host.known_as == openssh.known_hosts_name(host.hostname, host.port)
    if is_own_name and host.jump is None:
        for address in await _addresses(host.hostname):
            name = openssh.known_hosts_name(address, host.port)
            if known := openssh.read_known_keys(name, host.known_hosts_files):
                return name, known
    return host.known_as, []


async def _addresses(hostname: str) -> list[str]:
    try:
        entries = await asyncio.get_running_loop().getaddrinfo(hostname, None)
    except (OSError, UnicodeError):
        raise UnreachableError(hostname, "this name has no address") from None
    return list(dict.fromkeys(str(entry[4][0]) for entry in entries))


async def _scan(host: Destination, algorithms: Sequence[str], tunnel: Tunnel) -> str:
    """The key of the first of these algorithms that the host has."""
    try:
        async with asyncio.timeout(ANSWER):
            key = await asyncssh.get_server_host_key(
                host.hostname,
                host.port,
                tunnel=tunnel,
                server_host_key_algs=list(algorithms),
                config=None,
            )
    except TimeoutError:
        raise UnreachableError(host.typed, f"no answer within {ANSWER:g} s") from None
    except socket.gaierror:
        raise UnreachableError(host.typed, "this name has no address") from None
    except (OSError, asyncssh.Error) as error:
        raise UnreachableError(host.typed, failure_reason(error)) from None
    return key.export_public_key().decode().strip() if key else ""
