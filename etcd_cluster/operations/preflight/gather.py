"""Gathers facts from all hosts at the same time, and tests the connections between them, in one session per host."""

import asyncio
import re
import time
from collections.abc import Iterator, Mapping

from etcd_cluster.operations.errors import ScriptError, UnreachableError
from etcd_cluster.operations.preflight.facts import (
    Facts,
    HostVisit,
    Reach,
    UnreachableHost,
    parse_facts,
)
from etcd_cluster.operations.ssh.interface import Hosts, Session
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.packets import parse_losses

ROUTE = re.compile(
    r"^(?:local )?(\S+) .*\bsrc (\S+)", re.MULTILINE
)  # as `ip -o route get` prints it
SHORT = 40.0  # seconds for a quick answer, from a host that may still boot


async def visit_hosts(desired: Desired, hosts: Hosts, gathered_by: str = "") -> HostVisit:
    """The facts of all hosts; a host without facts is listed as unreachable."""
    began = time.time()
    names = [target.name for target in desired.members]
    opened = await asyncio.gather(*(_open(name, desired, hosts) for name in names))
    sessions = {
        name: one
        for name, one in zip(names, opened, strict=True)
        if not isinstance(one, UnreachableHost)
    }
    try:
        answers = await asyncio.gather(
            *(_facts(one, desired.limits.observe) for one in sessions.values())
        )
        facts = {
            name: one for name, one in zip(sessions, answers, strict=True) if isinstance(one, Facts)
        }
        results = dict(zip(names, opened, strict=True)) | dict(zip(sessions, answers, strict=True))
        clocks = await asyncio.gather(*(_clock(sessions[name]) for name in facts))
        reaches = await _reaches(desired, facts, sessions)
        failed = await _failed_downloads(desired, {name: sessions[name] for name in facts})
    finally:
        await asyncio.gather(*(session.end() for session in sessions.values()))
    return HostVisit(
        began=began,
        gathered_by=gathered_by,
        hosts=facts,
        unreachable={
            name: one for name, one in results.items() if isinstance(one, UnreachableHost)
        },
        clocks={name: one for name, one in zip(facts, clocks, strict=True) if one},
        reaches=reaches,
        failed_downloads=failed,
        failed_uploads={},
        ended=time.time(),
    )


async def _open(name: str, desired: Desired, hosts: Hosts) -> Session | UnreachableHost:
    """The session, or why it cannot be opened."""
    ports = (desired.client_port, desired.peer_port, desired.metrics_port)
    asked = {"PORTS": " ".join(map(str, ports)), "ADDRESS": desired.target(name).address}
    try:
        return await hosts.open_session(
            name, Script("preflight", asked, parts=("free_space", "packets"))
        )
    except UnreachableError as error:
        return _unreachable(error)
    except ScriptError as error:
        reason = error.stderr or f"exit code {error.code}"
        return UnreachableHost(why=f"the script 'preflight' failed: {reason}", refuses=True)


async def _facts(session: Session, seconds: float) -> Facts | UnreachableHost:
    """The facts, or why there are none."""
    try:
        return parse_facts(await session.ask("facts", seconds))
    except UnreachableError as error:
        return _unreachable(error)
    except (ValueError, LookupError) as error:
        return UnreachableHost(
            why=f"the output of 'preflight' is not valid: {type(error).__name__}", refuses=True
        )


def _unreachable(error: UnreachableError) -> UnreachableHost:
    why = error.reason if error.refused else f"the host is unreachable: {error.reason}"
    return UnreachableHost(why=why, refuses=error.refused)


async def _clock(session: Session) -> tuple[float, float] | None:
    """How many seconds the host's clock is ahead of the operator's clock: minimum and maximum."""
    try:
        before = time.time()
        there = float(await session.ask("clock", SHORT))
        return there - time.time(), there - before
    except (UnreachableError, ValueError):
        return None


async def _reaches(
    desired: Desired, facts: Mapping[str, Facts], sessions: Mapping[str, Session]
) -> tuple[Reach, ...]:
    """All attempts to connect from one host to another, in the order of the hosts."""
    if len(facts) < 2:
        return ()
    asked = f"listen {desired.client_port} {desired.peer_port}"
    listeners = [name for name, one in facts.items() if not one.running]
    try:
        opened = await asyncio.gather(*(_answer(sessions[name], asked) for name in listeners))
        there = {
            name: [int(port) for port in ports.split()]
            for name, ports in zip(listeners, opened, strict=True)
        } | {
            name: sorted({holder.port for holder in one.holders if holder.pid in one.ours})
            for name, one in facts.items()
            if one.running
        }
        attempts = await asyncio.gather(
            *(_attempts(name, desired, facts, there, sessions[name]) for name in facts)
        )
    finally:  # free the ports before etcd needs them
        await asyncio.gather(*(_answer(sessions[name], "unlisten") for name in listeners))
    return tuple(reach for made in attempts for reach in made)


async def _attempts(
    source: str,
    desired: Desired,
    facts: Mapping[str, Facts],
    there: Mapping[str, list[int]],
    session: Session,
) -> list[Reach]:
    """The attempts of one host. Ports that the firewall of a running member does not open to this host are skipped."""
    goals = {
        f"{desired.target(target).address}/{port}": (target, port)
        for target in facts
        if target != source and _allowed(desired.target(source).address, facts[target])
        for port in there[target]
        if port in (desired.client_port, desired.peer_port)
    }
    if not goals:
        return []
    reaches = list(_read(source, goals, await _answer(session, " ".join(["reach", *goals]))))
    connected = {
        (one.target, one.port)
        for one in reaches
        if not one.failure and one.port == desired.peer_port
    }
    peers = {goal: place[0] for goal, place in goals.items() if place in connected}
    printed = await _answer(session, " ".join(["lost_packets", *peers]))
    losses = {
        (loss.target, desired.peer_port): loss for loss in parse_losses(source, peers, printed)
    }
    return [one.model_copy(update={"loss": losses.get((one.target, one.port))}) for one in reaches]


def _allowed(address: str, target: Facts) -> bool:
    return not target.table or address in target.table.replace(",", " ").split()


def _read(source: str, goals: Mapping[str, tuple[str, int]], printed: str) -> Iterator[Reach]:
    sources = dict(ROUTE.findall(printed))
    for line in printed.splitlines():
        goal, _, answer = line.partition(" ")
        if goal in goals:
            target, port = goals[goal]
            failure = answer.partition(" ")[2]
            leaves_from = "" if failure else sources.get(goal.partition("/")[0], "")
            yield Reach(
                source=source, target=target, port=port, failure=failure, leaves_from=leaves_from
            )


async def _failed_downloads(desired: Desired, sessions: Mapping[str, Session]) -> dict[str, str]:
    """Why hosts cannot download the release. Hosts that already have the release are not checked."""
    asked = desired.preflight
    if not asked.url:
        return {}
    question = f"download {asked.url} {asked.release}"
    errors = await asyncio.gather(*(_answer(session, question) for session in sessions.values()))
    return {name: one.strip() for name, one in zip(sessions, errors, strict=True) if one.strip()}


async def _answer(session: Session, question: str) -> str:
    """The answer; empty if the host does not answer, because then this check has no result."""
    try:
        return await session.ask(question, SHORT)
    except UnreachableError:
        return ""
