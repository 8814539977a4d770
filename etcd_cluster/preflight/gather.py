"""Gathers facts from all hosts at the same time, and tests the connections between them.

Each host has one session for all of this.
"""

import asyncio
import re
import time
from collections.abc import Awaitable, Iterator, Mapping
from itertools import chain
from pathlib import Path
from typing import NamedTuple

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.preflight.facts import (
    Facts,
    FailedSandbox,
    GatheredFacts,
    Reach,
    UnreachableHost,
    parse_facts,
    parse_failed_sandboxes,
    parse_incomplete,
)
from etcd_cluster.preflight.programs import PROGRAMS
from etcd_cluster.preflight.sandboxes import sandbox_settings, unknown_settings
from etcd_cluster.ssh.interface import Hosts, Session
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.packets import parse_losses

ROUTE = re.compile(r"^(?:local )?(\S+) .*\bsrc (\S+)", re.MULTILINE)  # from `ip -o route get`
ROUND_TRIP = re.compile(r"^round_trip (\S+) ([0-9.]+)$", re.MULTILINE)  # from packets.sh
UNIT_FILE = Path(__file__).parents[1] / "etcd/etcd.service"
SHORT = 40.0  # seconds for a quick request to a host that may still be booting


class _Destination(NamedTuple):
    member: str
    port: int


class _Questions:
    """Sends follow-up requests to a host's preflight script, and records errors without raising."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self.failure = ""
        self.silence = ""  # why the host stopped answering
        self.unanswered: dict[str, str] = {}  # that reason, by request

    async def ask(self, question: str) -> str:
        """Send a request to the host's preflight script. Return its answer, or "" on failure."""
        try:
            answer = await self._session.ask(question, SHORT)
        except UnreachableError as error:
            answer, self.silence = "", self.silence or error.reason
        except ScriptError as error:
            self.failure = self.failure or _host_with_failed_script(error).why
            return ""
        if self.silence:  # after a timeout, an answer can belong to an earlier request
            self.unanswered[question.partition(" ")[0]] = self.silence
            return ""
        return answer


async def gather_facts(desired: Desired, hosts: Hosts, gathered_by: str = "") -> GatheredFacts:
    """Gather preflight facts from all hosts over SSH, and list the hosts that provide none."""
    began = time.time()
    names = [target.name for target in desired.members]
    logins = await _gather_by_name({name: _open_session(name, desired, hosts) for name in names})
    sessions, without_session = _split_unreachable(logins)
    try:
        seconds = desired.limits.observe
        answers = await _gather_by_name(
            {name: _ask_facts(sessions[name], seconds) for name in sessions}
        )
        facts, without_facts = _split_unreachable(answers)
        working = {name: _Questions(sessions[name]) for name in facts}
        clocks = await _clock_offsets(working)
        reaches = await _try_connections(desired, facts, working)
        failed_downloads = await _failed_downloads(desired, working)
        failed_sandboxes = await _failed_sandboxes(desired, facts, working)
    finally:
        await asyncio.gather(*(session.end() for session in sessions.values()))
    unreachable = without_session | without_facts
    return GatheredFacts(
        began=began,
        gathered_by=gathered_by,
        hosts=facts,
        unreachable={name: unreachable[name] for name in names if name in unreachable},
        clocks=clocks,
        reaches=reaches,
        failed_downloads=failed_downloads,
        failed_uploads={},
        failed_scripts={name: host.failure for name, host in working.items() if host.failure},
        failed_sandboxes=failed_sandboxes,
        unanswered={name: host.unanswered for name, host in working.items() if host.unanswered},
        ended=time.time(),
    )


async def _gather_by_name[T](work: Mapping[str, Awaitable[T]]) -> dict[str, T]:
    """Await all values concurrently, and return the results under the same keys."""
    return dict(zip(work, await asyncio.gather(*work.values()), strict=True))


def _split_unreachable[T](
    results: Mapping[str, T | UnreachableHost],
) -> tuple[dict[str, T], dict[str, UnreachableHost]]:
    reachable: dict[str, T] = {}
    unreachable: dict[str, UnreachableHost] = {}
    for name, result in results.items():
        if isinstance(result, UnreachableHost):
            unreachable[name] = result
        else:
            reachable[name] = result
    return reachable, unreachable


async def _open_session(name: str, desired: Desired, hosts: Hosts) -> Session | UnreachableHost:
    ports = (desired.client_port, desired.peer_port, desired.metrics_port)
    values = {"PORTS": " ".join(map(str, ports)), "ADDRESS": desired.target(name).address}
    values["MEMBER_SANDBOX"] = "\n".join(sandbox_settings(UNIT_FILE.read_text()))
    script = Script("preflight", values | {"PROGRAMS": " ".join(PROGRAMS)})
    try:
        return await hosts.open_session(name, script)
    except UnreachableError as error:
        return _unreachable_host(error)
    except ScriptError as error:
        return _host_with_failed_script(error)


async def _ask_facts(session: Session, seconds: float) -> Facts | UnreachableHost:
    try:
        printed = await session.ask("facts", seconds)
        return parse_incomplete(printed) or parse_facts(printed)
    except ScriptError as error:
        return _host_with_failed_script(error)
    except UnreachableError as error:
        return _unreachable_host(error)
    except (ValueError, LookupError) as error:
        why = f"the output of 'preflight' is not valid: {type(error).__name__}"
        return UnreachableHost(why=why, refuses=True, script_failed=True)


def _host_with_failed_script(error: ScriptError) -> UnreachableHost:
    return UnreachableHost(why=error.detail, refuses=True, script_failed=True)


def _unreachable_host(error: UnreachableError) -> UnreachableHost:
    why = error.reason if error.exists else error.detail
    return UnreachableHost(
        why=why,
        refuses=error.refused,
        has_other_host_key=error.has_other_host_key,
        is_slow=error.is_slow,
    )


async def _clock_offsets(sessions: Mapping[str, _Questions]) -> dict[str, tuple[float, float]]:
    offsets = await _gather_by_name({name: _clock_offset(sessions[name]) for name in sessions})
    return {name: offset for name, offset in offsets.items() if offset}


async def _clock_offset(session: _Questions) -> tuple[float, float] | None:
    """Return the minimum and maximum seconds by which the host's clock is ahead of ours."""
    try:
        asked_at = time.time()
        host_time = float(await session.ask("clock"))
        return host_time - time.time(), host_time - asked_at
    except ValueError:
        return None


async def _try_connections(
    desired: Desired, facts: Mapping[str, Facts], sessions: Mapping[str, _Questions]
) -> tuple[Reach, ...]:
    """Test the connections between all pairs of hosts, and return the results in host order.

    Where etcd is not running yet, the script listens on its ports during the test.
    """
    if len(facts) < 2:
        return ()
    listeners = {name: sessions[name] for name in facts if not facts[name].is_running}
    try:
        answers = await _ask_all(listeners, f"listen {desired.client_port} {desired.peer_port}")
        open_ports = {name: host.etcd_ports for name, host in facts.items()}
        for name, answer in answers.items():
            open_ports[name] = list(map(int, answer.split()))
        attempts = []
        for source in facts:
            destinations = _destinations(source, desired, facts, open_ports)
            attempts.append(_connect_from(source, destinations, desired, sessions[source]))
        reaches = await asyncio.gather(*attempts)
    finally:  # free the ports before etcd needs them
        await _ask_all(listeners, "unlisten")
    return tuple(chain.from_iterable(reaches))


def _destinations(
    source: str, desired: Desired, facts: Mapping[str, Facts], open_ports: Mapping[str, list[int]]
) -> dict[str, _Destination]:
    """Return the destinations that `source` should try, keyed by ADDRESS/PORT.

    A port is skipped if our own firewall table closes it to `source`. That is intended before
    `source` joins, and for the client port during a restore.
    """
    address = desired.target(source).address
    destinations = {}
    for name, host in facts.items():
        if name == source:
            continue
        for port in open_ports[name]:
            is_tested = port in (desired.client_port, desired.peer_port)
            if is_tested and _is_allowed(address, port, host):
                destinations[f"{desired.target(name).address}/{port}"] = _Destination(name, port)
    return destinations


def _is_allowed(address: str, port: int, target: Facts) -> bool:
    rules = target.table.replace(",", " ").splitlines()
    return not rules or any({address, str(port)} <= set(rule.split()) for rule in rules)


async def _connect_from(
    source: str, destinations: Mapping[str, _Destination], desired: Desired, session: _Questions
) -> list[Reach]:
    """Try the destinations from one host, and measure the path to each reachable peer port."""
    if not destinations:
        return []
    printed = await session.ask(" ".join(["reach", *destinations]))
    reaches = list(_parse_reaches(source, destinations, printed))
    connected = {(reach.target, reach.port) for reach in reaches if not reach.failure}
    peers = {
        address_and_port: destination.member
        for address_and_port, destination in destinations.items()
        if destination.port == desired.peer_port and destination in connected
    }
    printed = await session.ask(" ".join(["lost_packets", *peers]))
    losses = {
        (loss.target, desired.peer_port): loss for loss in parse_losses(source, peers, printed)
    }
    times = {destinations[peer]: float(text) for peer, text in ROUND_TRIP.findall(printed)}
    if len(times) < len(peers):
        session.unanswered["round_trip"] = session.silence or "a connection was not measured"
    by_destination = {_Destination(reach.target, reach.port): reach for reach in reaches}
    return [
        copy_with(reach, loss=losses.get(destination), round_trip=times.get(destination))
        for destination, reach in by_destination.items()
    ]


def _parse_reaches(
    source: str, destinations: Mapping[str, _Destination], printed: str
) -> Iterator[Reach]:
    source_addresses = dict(ROUTE.findall(printed))  # by the address of the destination
    for line in printed.splitlines():
        address_and_port, _, answer = line.partition(" ")
        if address_and_port not in destinations:
            continue
        target, port = destinations[address_and_port]
        address = address_and_port.partition("/")[0]
        failure = answer.partition(" ")[2]
        leaves_from = "" if failure else source_addresses.get(address, "")
        yield Reach(
            source=source, target=target, port=port, failure=failure, leaves_from=leaves_from
        )


async def _failed_downloads(desired: Desired, sessions: Mapping[str, _Questions]) -> dict[str, str]:
    """Return the download error of each host that neither has the release nor can fetch it."""
    preflight = desired.preflight
    if not preflight.url:
        return {}
    errors = await _ask_all(sessions, f"download {preflight.url} {preflight.release}")
    return {name: error.strip() for name, error in errors.items() if error.strip()}


async def _failed_sandboxes(
    desired: Desired, facts: Mapping[str, Facts], sessions: Mapping[str, _Questions]
) -> dict[str, tuple[FailedSandbox, ...]]:
    """Try the systemd sandboxes, and return the failures by host.

    Hosts with a running member are skipped, and so are this stack's VMs, which have all privileges.
    """
    if "sandbox" in desired.preflight.skip:
        return {}
    trials = {
        name: sessions[name].ask(" ".join(["try_sandboxes", *unknown_settings(host.systemd)]))
        for name, host in facts.items()
        if not host.is_running and not desired.target(name).data_volume
    }
    answers = await _gather_by_name(trials)
    return {name: parse_failed_sandboxes(answer) for name, answer in answers.items()}


async def _ask_all(sessions: Mapping[str, _Questions], question: str) -> dict[str, str]:
    return await _gather_by_name({name: sessions[name].ask(question) for name in sessions})
