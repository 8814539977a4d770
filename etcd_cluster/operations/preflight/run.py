"""The preflight of one member or of all members: checks hosts before anything is installed."""

import asyncio
import hashlib
import json
import time
from contextlib import suppress

from etcd_cluster.operations.preflight.evaluate import bootstrapping, findings, refusal, stopping
from etcd_cluster.operations.preflight.facts import Look
from etcd_cluster.operations.preflight.finding import Finding
from etcd_cluster.operations.preflight.gather import look
from etcd_cluster.operations.preflight.uploads import Uploads
from etcd_cluster.operations.progress import say
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.stack import kept
from etcd_cluster.operations.stack.cache import BEGAN, TURN, WAITING, Result
from etcd_cluster.operations.stack.lock import locked
from etcd_cluster.operations.stack.no_cluster import forget, note
from etcd_cluster.operations.state.desired import Desired, Limits


def preflight(desired: Desired, member: str | None, *, again: bool = False) -> str:
    """All findings as JSON; RefusalError with a table of the findings if one of them stops the run.

    With `again`, for a member that passed before, unreachable hosts do not stop the run.
    """
    names = {member} if member else {target.name for target in desired.members}
    seen = _look(desired, member or "", asyncio.run(_answered(desired, names)))
    late = {name for name in seen.unreachable if name in desired.preflight.existing} - names
    if late and bootstrapping(seen):
        seen = _look(desired, member or "", asyncio.run(_answered(desired, late)))
    found = findings(desired, seen)
    if stopping(found, desired, seen, names, again=again):
        raise refusal(found, desired, seen, member or "")
    if words := _words(found, names):
        say(words)
    return _printed(found)


def passed(desired: Desired, gathered_by: str, *, again: bool) -> dict[str, Result]:
    """The output for each member that passes without waiting for any host."""
    seen = _look(desired, gathered_by, {})
    if bootstrapping(seen) and set(seen.unreachable) & set(desired.preflight.existing):
        return {}
    found = findings(desired, seen)
    fit = [name for name in seen.hosts if not stopping(found, desired, seen, {name}, again=again)]
    return {name: Result(_words(found, {name}), _printed(found)) for name in fit}


def _printed(found: tuple[Finding, ...]) -> str:
    return json.dumps([one.model_dump(by_alias=True) for one in found])


def _words(found: tuple[Finding, ...], names: set[str]) -> str:
    """The measured values of these hosts. `commands` reports warnings: Pulumi cuts progress lines."""
    return "\n".join(f"{one.host}: {one.found}" for one in found if one.host in names and one.level == "ok")


async def _answered(desired: Desired, names: set[str]) -> dict[str, float]:
    """When each of these hosts answered, without hosts that did not answer within limits.connect."""
    targets = tuple(target for target in desired.members if target.name in names)
    async with Connections(targets, desired.limits) as hosts:

        async def answered(name: str) -> tuple[str, float]:
            await hosts.run(name, Script("clock"))
            return name, time.time()

        answers = await asyncio.gather(*map(answered, sorted(names)), return_exceptions=True)
    return dict(one for one in answers if isinstance(one, tuple))


def outdated(known: Look, began: float, answered: dict[str, float]) -> bool:
    """Whether a command that started at `began`, and that got these answers, has to gather the facts again."""
    # An administrator may have repaired a host between the end of the old look and the start of this command.
    return known.ended < began or any(known.began < answered.get(name, 0) for name in known.unreachable)


def _look(desired: Desired, gathered_by: str, answered: dict[str, float]) -> Look:
    """The facts of all hosts, shared by the commands of all members that run at the same time."""
    plain = desired.model_copy(update={"limits": Limits(), "known_cluster": ""}).model_dump_json()
    key = hashlib.sha256(plain.encode()).hexdigest()[:16]
    topic = f"{desired.stack} preflight {key}"
    with locked(f"{desired.stack} preflight", "preflight", TURN, WAITING):
        known = _read(topic)
        if known is None or outdated(known, BEGAN, answered):
            known = asyncio.run(_fresh(desired, gathered_by))
            if known.no_cluster:
                note(desired.stack, {target.name: target.host.host_key for target in desired.members})
            else:
                forget(desired.stack)
            kept.write(topic, known.model_dump_json())
        return known


def _read(topic: str) -> Look | None:
    with suppress(ValueError):
        return Look.model_validate_json(kept.read(topic))
    return None


async def _fresh(desired: Desired, gathered_by: str) -> Look:
    async with Uploads(desired.members, desired.limits, patience=0) as hosts:
        seen = await look(desired, hosts, gathered_by)
        if desired.preflight.url:
            return seen
        return seen.model_copy(update={"failed_uploads": await hosts.failed(seen.hosts)})
