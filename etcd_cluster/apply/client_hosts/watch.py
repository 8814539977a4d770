"""Tries the clients before and after a run, and fails the run if one has stopped working."""

import asyncio
import json
from collections.abc import Collection, Iterable, Iterator, Mapping

from etcd_cluster.advice.actions import UP, RevertKeys, SetKey
from etcd_cluster.advice.errors import OperationError, ScriptError, UnreachableError
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.apply.client_hosts import checks
from etcd_cluster.common.copies import copy_with
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.client_hosts.read import with_client_hosts
from etcd_cluster.plan.accounts.steps import EnableAuthentication, TakeRights
from etcd_cluster.plan.client_hosts.problems import (
    NO_LONGER_NEEDED,
    remove_host_option,
    repair_options,
)
from etcd_cluster.plan.client_hosts.steps import UpdateClient
from etcd_cluster.plan.client_hosts.updates import Pair, clients_in_use, why_not_working
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.lock import lock_name
from etcd_cluster.stack.run_notes import read_run_note, write_run_note
from etcd_cluster.state.client_hosts.hosts import ClientTarget, ObservedClientHost, client_targets
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


class ClientWatch:
    """Compares which clients work at the start of a run, and at its end.

    A client is tried with its `check` command, or with the readiness of its API server. After an
    edit, the Pulumi program does the first try, because it can replace machines before the rollout.
    """

    def __init__(self, desired: Desired, hosts: Hosts) -> None:
        self._desired = desired
        self._hosts = hosts
        self._topic = f"working clients of {lock_name(desired)}"
        self._worked: list[str] | None = None  # None until they were tried with quorum
        if desired.declared and (note := read_run_note(self._topic)):
            self._worked = json.loads(note)

    async def note_working(self, observation: Observation) -> bool:
        """Find the working clients, once in a Pulumi run. Return whether that ran commands."""
        if self._worked is not None or not observation.has_quorum:
            return False
        pairs = self._pairs(observation)
        failures = await self._try_all(pairs, expected=(), records=False)  # a refusal can follow
        self._worked = [name for name, failure in failures.items() if not failure]
        if pairs:
            write_run_note(self._topic, json.dumps(self._worked))
        return any(target.client.check for target, _ in pairs)

    async def require_working(
        self, observation: Observation, done: Collection[Step]
    ) -> Observation:
        """Try all clients, record the results, and return the observation with them.

        Raise OperationError if a client fails that worked earlier in this run.
        """
        if not (pairs := self._pairs(observation)):
            return observation
        print_progress(f"try the clients: {', '.join(host.name for _, host in pairs)}")
        updated = {step.members[0] for step in done if isinstance(step, UpdateClient)}
        expected = updated.union(self._worked or ())
        failures = await self._try_all(pairs, expected, records=True)
        if lost := {name: why for name, why in failures.items() if why and name in expected}:
            raise _locked_out_error(lost, done, self._desired)
        observation = await with_client_hosts(observation, self._desired, self._hosts)
        return _with_untried(observation, {host.name for _, host in pairs} - failures.keys())

    def _pairs(self, observation: Observation) -> list[Pair]:
        return [
            (target, host)
            for target, host in clients_in_use(observation, self._desired)
            if host.api_server or target.client.check or host.has_failed_check
        ]

    async def _try_all(
        self, pairs: Iterable[Pair], expected: Collection[str], *, records: bool
    ) -> dict[str, str]:
        """Return why each client fails, or "" if it works. Omit the hosts that do not answer."""
        failures = {}

        async def try_client(target: ClientTarget, host: ObservedClientHost) -> None:
            try:
                failure = await self._failure(target, host, waits=host.name in expected)
                failures[host.name] = failure
                if records and not host.api_server and bool(failure) != host.has_failed_check:
                    await checks.record_result(target, self._hosts, has_failed=bool(failure))
            except (ScriptError, UnreachableError) as error:
                print_progress(f"{host.name} was not checked: {error.reason}")

        await asyncio.gather(*(try_client(target, host) for target, host in pairs))
        return failures

    async def _failure(self, target: ClientTarget, host: ObservedClientHost, *, waits: bool) -> str:
        """Return why the client fails, or "". With `waits`, it has its `timeout` to recover."""
        if not waits and host.api_server:
            return why_not_working(host)
        if not waits:
            return await checks.run_check(target, target.client.timeout, self._hosts)
        try:
            await checks.wait_until_working(target, host, self._desired, self._hosts)
        except checks.ClientFailedError as failure:
            return str(failure)
        return ""


def _with_untried(observation: Observation, names: Collection[str]) -> Observation:
    """Mark these client hosts as not checked, so that they do not count as healthy."""
    reason = "its client could not be tried"
    hosts = [
        ObservedClientHost(name=host.name, unreachable=reason, is_unreadable=True)
        if host.name in names and not host.unreachable
        else host
        for host in observation.known_client_hosts
    ]
    return copy_with(observation, client_hosts=tuple(hosts))


def _locked_out_error(
    failures: Mapping[str, str], done: Collection[Step], desired: Desired
) -> OperationError:
    names = sorted(failures)
    problem = tuple(f"{name}: {failures[name]}" for name in names)
    target = client_targets(desired)[names[0]]
    outcome = f"The cluster has the change, but these clients stopped working: {', '.join(names)}."
    return OperationError(problem, *_fix_options(target, done, desired)).with_outcome(outcome)


def _fix_options(
    target: ClientTarget, done: Collection[Step], desired: Desired
) -> Iterator[FixOption]:
    if any(isinstance(step, EnableAuthentication) for step in done):  # removing the key keeps it on
        disable = SetKey(key=("authentication",), value="false")
        yield fix_option(disable, UP, when="all clients may use all keys again for now")
    elif not desired.revokes_clients:
        note = ""
        if any(isinstance(step, TakeRights) for step in done):
            note = "This gives back revoked permissions, also to anyone who has stolen the key."
        yield fix_option(RevertKeys(), UP, when="the change was a mistake", note=note)
    yield from repair_options(target, desired)
    yield remove_host_option(target, NO_LONGER_NEEDED)
