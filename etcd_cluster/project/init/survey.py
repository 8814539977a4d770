"""Logs in to the hosts that the user has named, and reads what their members need."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import zip_longest

from pydantic import SecretStr

from etcd_cluster.advice.errors import InvalidInputError, OperationError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.local.progress import print_progress
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.project.init import host_keys, identities
from etcd_cluster.project.init.contact import (
    FirstConnections,
    Tunnel,
    bare_access,
    gather_results,
    read_host_keys,
)
from etcd_cluster.project.init.host_keys import PresentedKey
from etcd_cluster.project.init.identities import LoginKey
from etcd_cluster.project.init.members import Keys, SurveyedHost, SurveyedJump, parse_description
from etcd_cluster.project.init.passwords import valid_password
from etcd_cluster.project.init.terminal import ask_secret
from etcd_cluster.ssh.dial import REJECTED
from etcd_cluster.ssh.errors import Stage
from etcd_cluster.ssh.no_shell import ALLOW_SUDO, PasswordNeededError, WrongPasswordError
from etcd_cluster.ssh.openssh import Destination, resolve_destination
from etcd_cluster.ssh.script import Script
from etcd_cluster.ssh.sudo import wrong_password_advice
from etcd_cluster.state.desired import SshAccess

SECONDS = 30.0  # for one script


type Work[T] = Callable[[FirstConnections, Destination], Awaitable[T]]


def resolve_hosts(typed: Sequence[str]) -> list[Destination]:
    """Resolve the hosts as ssh would. Raise InvalidInputError if a host is listed twice."""
    hosts = [resolve_destination(name) for name in typed]
    first_at_place: dict[object, Destination] = {}
    for host in hosts:
        first = first_at_place.setdefault((host.place, host.proxy_command), host)
        if first is not host:
            raise InvalidInputError(
                f"{first.typed} and {host.typed} are the same host, {host.place}.\n"
                "Name each host once."
            )
    return hosts


@dataclass
class Survey:
    """Tries SSH credentials on hosts, and records the trusted host keys and what worked."""

    candidates: Mapping[Destination, Sequence[LoginKey]]
    yes: bool
    sudo_password: SecretStr | None = None  # for all hosts that have none in `passwords`
    passwords: dict[Destination, SecretStr] = field(default_factory=dict)
    trusted: dict[Destination, str] = field(default_factory=dict)
    keys: dict[Destination, LoginKey] = field(default_factory=dict)
    jump_addresses: dict[Destination, str] = field(default_factory=dict)

    # Prompts run outside asyncio.run, because Ctrl-C would not interrupt them inside it.

    def trust_hosts(self, hosts: Sequence[Destination], store: Destination | None = None) -> None:
        """Verify the SSH host keys of the hosts and the backup store, or raise OperationError."""
        everything = [*hosts, store] if store else hosts
        self.trust_jumps([host.jump for host in everything if host.jump])
        presented = asyncio.run(self._read_keys(everything))
        host_keys.refuse_same_keys([(host.typed, presented[host].key) for host in hosts])
        self._trust(presented)

    def trust_jumps(self, last_jumps: Sequence[Destination]) -> None:
        """Verify host keys and find SSH keys for these jump hosts and their own jump hosts."""
        for level in zip_longest(*(jump.hops for jump in last_jumps)):
            jumps = list(dict.fromkeys(filter(None, level)))
            self._trust(asyncio.run(self._read_keys(jumps)))
            addresses, failures = asyncio.run(self._with_first_keys(jumps, _jump_address))
            self._refuse(failures)
            self.jump_addresses |= addresses

    def describe_jumps(self, last: Destination) -> list[SurveyedJump]:
        """Return the chain of trusted jump hosts that ends with `last`."""
        return [SurveyedJump(hop, self.jump_addresses[hop], self.trusted[hop]) for hop in last.hops]

    def agent_keys(self, used: Mapping[Destination, LoginKey]) -> Keys:
        """Return {"agent": SOCKET} if the `used` keys need a non-default SSH agent, else {}."""
        if all(key.private_key for key in used.values()):
            return {}
        agent = identities.common_agent(self.candidates)
        return {"agent": agent} if agent else {}

    def describe_hosts(self, hosts: Sequence[Destination]) -> list[SurveyedHost]:
        """Log in to the hosts and return their names and addresses, or raise OperationError."""
        print_progress(f"logging in to {len(hosts)} {'hosts' if hosts[1:] else 'host'}")
        described, failures = asyncio.run(self._with_first_keys(hosts, self._describe))
        can_ask = is_terminal() and not self.yes
        if not can_ask or not all(
            isinstance(one, PasswordNeededError) for one in failures.values()
        ):
            self._refuse(failures)
        for host in failures:  # one at a time: a directory service counts every wrong password
            described[host] = self._describe_with_password(host)
        return [described[host] for host in hosts]

    def add_hosts(self, addresses: Sequence[str], like: Destination) -> list[SurveyedHost]:
        """Verify and describe additional hosts, using the SSH settings of the host `like`."""
        hosts = [_destination_like(like, address) for address in addresses]
        self.candidates = {**self.candidates, **dict.fromkeys(hosts, self.candidates[like])}
        self.trust_hosts([like, *hosts])
        return self.describe_hosts(hosts)

    def connections(self, hosts: Sequence[Destination]) -> FirstConnections:
        """Return lazily opened SSH connections to these hosts, for use in `async with`."""
        return FirstConnections({_connection_name(host): self.login(host) for host in hosts})

    def _describe_with_password(self, host: Destination) -> SurveyedHost:
        question = f"Password for sudo of {host.user} on {host.alias}"
        if self.sudo_password is None:
            self.sudo_password = valid_password(ask_secret(f"{question}:"))
        elif typed := ask_secret(f"{question} (Enter: the same as the first):"):
            self.passwords[host] = valid_password(typed)
        described, failures = asyncio.run(self._on_hosts([host], self._describe))
        self._refuse(failures)
        return described[host]

    def login(self, host: Destination) -> SshAccess:
        """Return the host's SSH settings, with the SSH key and sudo password last attempted."""
        password = self.passwords.get(host, self.sudo_password)
        return copy_with(
            bare_access(host),
            host_key=self.trusted[host],
            private_key=self.keys[host].private_key,
            identity_file=self.keys[host].identity_file,
            agent=identities.common_agent(self.candidates),
            sudo_password=None if host.user == "root" else password,
            jump=self.login(host.jump) if host.jump else None,
        )

    def _trust(self, presented: Mapping[Destination, PresentedKey]) -> None:
        host_keys.refuse_contradictions(presented)
        new = {host: one for host, one in presented.items() if self.trusted.get(host) != one.key}
        host_keys.confirm_unknown_keys(new, yes=self.yes)
        self.trusted |= {host: shown.key for host, shown in presented.items()}

    async def _read_keys(self, hosts: Sequence[Destination]) -> dict[Destination, PresentedKey]:
        jumps = [host.jump for host in hosts if host.jump]
        async with self.connections(jumps) as connections:
            tunnels: dict[Destination | None, Tunnel] = {}
            for jump in jumps:
                tunnels[jump] = await connections.log_in(_connection_name(jump))
            return await read_host_keys(hosts, tunnels)

    async def _describe(self, connections: FirstConnections, host: Destination) -> SurveyedHost:
        name = _connection_name(host)
        printed = await connections.run(name, Script("describe_host"), SECONDS)
        login_address = await connections.connected_address(name)
        if not login_address:
            raise UnreachableError(host.typed, "its address is not known: name it by its address")
        return SurveyedHost(
            destination=host,
            host_key=self.trusted[host],
            login_address=login_address,
            jumps=self.describe_jumps(host.jump) if host.jump else [],
            description=parse_description(printed),
        )

    async def _on_hosts[T](
        self, hosts: Sequence[Destination], work: Work[T]
    ) -> tuple[dict[Destination, T], dict[Destination, UnreachableError]]:
        async with self.connections(hosts) as connections:
            works = {host: work(connections, host) for host in hosts}
            return await gather_results(works)

    async def _with_first_keys[T](
        self, hosts: Sequence[Destination], work: Work[T]
    ) -> tuple[dict[Destination, T], dict[Destination, UnreachableError]]:
        """Run `work` on each host with the first SSH key it accepts. Return results and errors."""
        results: dict[Destination, T] = {}
        failures: dict[Destination, UnreachableError] = {}
        untried = {host: list(self.candidates[host]) for host in hosts}
        while untried:
            self.keys |= {host: keys.pop(0) for host, keys in untried.items()}
            done, failed = await self._on_hosts(list(untried), work)
            results |= done
            for host, error in failed.items():
                # Keep an earlier, more specific reason, such as an expired certificate.
                if host not in failures or not error.failure or error.failure.problem != REJECTED:
                    failures[host] = error
            again = [
                host for host in failed if _is_refused_at(failed[host], Stage.KEY, Stage.LOGIN)
            ]
            untried = {host: untried[host] for host in again if untried[host]}
        return results, {host: failures[host] for host in failures if host not in results}

    def _refuse(self, failures: Mapping[Destination, UnreachableError]) -> None:
        """Raise OperationError listing the failures, if there are any."""
        if not failures:
            return
        lines = [
            f"{host.typed} (user {host.user} at {host.place}): {_for_init(error)}."
            for host, error in failures.items()
        ]
        if rejecting := [host for host in failures if _is_refused_at(failures[host], Stage.LOGIN)]:
            names = dict.fromkeys(key.name for host in rejecting for key in self.candidates[host])
            lines.append(
                f"These keys were tried: {', '.join(names)}. Name another user with USER@HOST, or "
                "another key with --identity KEY. Load a FIDO key, or a key with a passphrase, "
                "into the SSH agent (ssh-add)."
            )
        raise OperationError("\n".join(["the SSH login failed on at least one host.", *lines]))


def _destination_like(like: Destination, address: str) -> Destination:
    host = replace(resolve_destination(f"{like.user}@[{address}]:{like.port}"), typed=address)
    if host.jump or host.proxy_command:
        return host
    return replace(host, jump=like.jump, proxy_command=like.proxy_command)


def _for_init(error: UnreachableError) -> str:
    """Return the cause of a failed login, with a fix that works before a stack exists."""
    if isinstance(error, PasswordNeededError) and error.failure:
        advice = ALLOW_SUDO.format("give the password with --sudo-password-file FILE")
    elif isinstance(error, WrongPasswordError) and error.failure:
        advice = wrong_password_advice("Give the right password", error.file)
    else:
        return error.reason
    return replace(error.failure, advice=advice).text(error.name)


def _is_refused_at(error: UnreachableError, *stages: Stage) -> bool:
    return error.refused and error.failure is not None and error.failure.stage in stages


def _connection_name(host: Destination) -> str:
    """Return a unique name that includes the jump hosts: host names alone can be ambiguous."""
    return " behind ".join(hop.typed for hop in reversed(host.hops))


async def _jump_address(connections: FirstConnections, jump: Destination) -> str:
    return await connections.jump_address(_connection_name(jump))
