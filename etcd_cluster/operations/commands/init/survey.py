"""Logs in to the hosts that the user has named, and reads what their members need."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TypeVar

from etcd_cluster.operations.commands.init import host_keys, identities
from etcd_cluster.operations.commands.init.contact import (
    FirstConnections,
    Tunnel,
    gather_results,
    read_host_keys,
)
from etcd_cluster.operations.commands.init.host_keys import PresentedKey
from etcd_cluster.operations.commands.init.identities import LoginKey
from etcd_cluster.operations.commands.init.members import SurveyedHost, parse_description
from etcd_cluster.operations.commands.init.openssh import Destination, resolve_destination
from etcd_cluster.operations.errors import InvalidInputError, OperationError, UnreachableError
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.auth import ADVICE
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import SshAccess

SECONDS = 30.0  # for one script
REJECTED = ADVICE["PermissionDenied"]

T = TypeVar("T")


def resolve_hosts(typed: Sequence[str]) -> list[Destination]:
    """The hosts as ssh sees them; InvalidInputError if two names are one host."""
    hosts = [resolve_destination(name) for name in typed]
    first_at_place: dict[str, Destination] = {}
    for host in hosts:
        first = first_at_place.setdefault(host.place, host)
        if first is not host:
            raise InvalidInputError(
                f"{first.typed} and {host.typed} are the same host, {host.place}.\n"
                "Name each host once."
            )
    return hosts


@dataclass
class Survey:
    """The trusted keys of hosts, and the keys that may log in to them."""

    candidates: Sequence[LoginKey]
    yes: bool
    trusted: dict[Destination, str] = field(default_factory=dict)

    # Questions are asked outside of asyncio.run, where Ctrl-C would not end them.

    def trust_hosts(self, hosts: Sequence[Destination], store: Destination | None = None) -> None:
        """Finds the keys of the hosts and of the backup store; OperationError without trust."""
        everything = [*hosts, store] if store else hosts
        jumps = list(dict.fromkeys(host.jump for host in everything if host.jump))
        if jumps:
            self._trust(asyncio.run(read_host_keys(jumps, {})))
        presented = asyncio.run(self._read_keys_behind(jumps, everything))
        host_keys.refuse_same_keys([(host.typed, presented[host].key) for host in hosts])
        self._trust(presented)

    def describe_hosts(self, hosts: Sequence[Destination]) -> tuple[LoginKey, list[SurveyedHost]]:
        """The first key that logs in to all hosts, and what they say about themselves."""
        print_progress(f"logging in to {len(hosts)} {'hosts' if hosts[1:] else 'host'}")
        key, described = asyncio.run(self._with_first_key(hosts, self._describe))
        return key, list(described.values())

    def connections(self, hosts: Sequence[Destination], key: LoginKey) -> FirstConnections:
        """Connections to these hosts, by their typed names."""
        return FirstConnections({host.typed: self._login(host, key) for host in hosts})

    def _login(self, host: Destination, key: LoginKey) -> SshAccess:
        return SshAccess(
            address=host.hostname,
            port=host.port,
            user=host.user,
            host_key=self.trusted[host],
            private_key=key.private_key,
            jump=self._login(host.jump, key) if host.jump else None,
        )

    def _trust(self, presented: Mapping[Destination, PresentedKey]) -> None:
        host_keys.refuse_contradictions(presented)
        host_keys.confirm_unknown_keys(presented, yes=self.yes)
        self.trusted |= {host: shown.key for host, shown in presented.items()}

    async def _read_keys_behind(
        self, jumps: Sequence[Destination], hosts: Sequence[Destination]
    ) -> dict[Destination, PresentedKey]:
        key, _ = await self._with_first_key(jumps, lambda open_, jump: open_.log_in(jump.typed))
        async with self.connections(jumps, key) as connections:
            tunnels: dict[Destination | None, Tunnel] = {}
            for jump in jumps:
                tunnels[jump] = await connections.log_in(jump.typed)
            return await read_host_keys(hosts, tunnels)

    async def _describe(self, connections: FirstConnections, host: Destination) -> SurveyedHost:
        printed = await connections.run(host.typed, Script("describe_host"), SECONDS)
        login_address = await connections.connected_address(host.typed)
        if not login_address:
            raise UnreachableError(host.typed, "its address is not known: name it by its address")
        return SurveyedHost(
            destination=host,
            host_key=self.trusted[host],
            login_address=login_address,
            jump_address=connections.jump_address(host.typed),
            jump_key=self.trusted[host.jump] if host.jump else "",
            description=parse_description(printed),
        )

    async def _with_first_key(
        self,
        hosts: Sequence[Destination],
        work: Callable[[FirstConnections, Destination], Awaitable[T]],
    ) -> tuple[LoginKey, dict[Destination, T]]:
        """A stack has one key for all hosts, so the work is done with the first that fits all."""
        attempts: list[dict[Destination, str]] = []
        for key in self.candidates:
            async with self.connections(hosts, key) as connections:
                pending = {host: work(connections, host) for host in hosts}
                results, failures = await gather_results(pending)
            if not failures:
                return key, results
            attempts.append(failures)
        raise self._login_error(hosts, attempts)

    def _login_error(
        self, hosts: Sequence[Destination], attempts: Sequence[Mapping[Destination, str]]
    ) -> OperationError:
        load_keys = identities.agent_command(identities.identity_files(hosts))
        lines = []
        for host in hosts:
            reasons = [failures.get(host, "") for failures in attempts]
            if all(reasons):
                # Any other reason is from a key that the host has accepted.
                reason = min(reasons, key=lambda text: REJECTED in text)
                lines.append(f"{host.typed} (user {host.user} at {host.place}): {reason}.")
        if not lines:
            return OperationError(
                "the hosts accept different keys, but a stack stores only one.\n"
                f"Load all keys into an SSH agent, then run the command again:\n{load_keys}"
            )
        if any(REJECTED in line for line in lines):
            tried = ", ".join(key.name for key in self.candidates)
            lines.append(
                f"These keys were tried: {tried}. Name another user with USER@HOST, or another key "
                "with --identity KEY. Load a key with a passphrase into the SSH agent (ssh-add)."
            )
        return OperationError("\n".join(["the login does not work on every host.", *lines]))
