"""The preflight of one member or of all members: checks hosts before anything is installed."""

import asyncio
import hashlib
import json
import time
from contextlib import suppress

from etcd_cluster.operations.preflight.evaluate import (
    all_findings,
    blocking_errors,
    is_before_bootstrap,
    preflight_refusal,
)
from etcd_cluster.operations.preflight.facts import HostVisit
from etcd_cluster.operations.preflight.finding import Finding
from etcd_cluster.operations.preflight.gather import visit_hosts
from etcd_cluster.operations.preflight.uploads import Uploads
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.stack import local_notes
from etcd_cluster.operations.stack.cache import STARTED_AT, WAIT_SECONDS, WAITING, SharedResult
from etcd_cluster.operations.stack.lock import stack_lock
from etcd_cluster.operations.stack.no_cluster import forget_no_cluster, note_no_cluster
from etcd_cluster.operations.state.desired import Desired, DesiredLimits


def run_preflight(desired: Desired, member: str | None, *, again: bool = False) -> str:
    """All findings as JSON; RefusalError with a table of the findings if one of them stops the run.

    With `again`, for a member that passed before, unreachable hosts do not stop the run.
    """
    names = {member} if member else {target.name for target in desired.members}
    seen = _look(desired, member or "", asyncio.run(_answered(desired, names)))
    late = {name for name in seen.unreachable if name in desired.preflight.existing} - names
    if late and is_before_bootstrap(seen):
        seen = _look(desired, member or "", asyncio.run(_answered(desired, late)))
    found = all_findings(desired, seen)
    if blocking_errors(found, desired, seen, names, again=again):
        raise preflight_refusal(found, desired, seen, member or "")
    if words := _words(found, names):
        print_progress(words)
    return _printed(found)


def results_without_waiting(
    desired: Desired, gathered_by: str, *, again: bool
) -> dict[str, SharedResult]:
    """The output for each member that passes without waiting for any host."""
    seen = _look(desired, gathered_by, {})
    if is_before_bootstrap(seen) and set(seen.unreachable) & set(desired.preflight.existing):
        return {}
    found = all_findings(desired, seen)
    fit = [
        name
        for name in seen.hosts
        if not blocking_errors(found, desired, seen, {name}, again=again)
    ]
    return {name: SharedResult(_words(found, {name}), _printed(found)) for name in fit}


def _printed(found: tuple[Finding, ...]) -> str:
    return json.dumps([one.model_dump(by_alias=True) for one in found])


def _words(found: tuple[Finding, ...], names: set[str]) -> str:
    """The measured values of these hosts. `commands` reports warnings: Pulumi cuts progress lines."""
    return "\n".join(
        f"{one.host}: {one.found}" for one in found if one.host in names and one.level == "ok"
    )


async def _answered(desired: Desired, names: set[str]) -> dict[str, float]:
    """When each of these hosts answered, without hosts that did not answer within limits.connect."""
    targets = tuple(target for target in desired.members if target.name in names)
    async with Connections(targets, desired.limits) as hosts:

        async def answered(name: str) -> tuple[str, float]:
            await hosts.run(name, Script("clock"))
            return name, time.time()

        answers = await asyncio.gather(*map(answered, sorted(names)), return_exceptions=True)
    return dict(one for one in answers if isinstance(one, tuple))


def is_visit_outdated(known: HostVisit, began: float, answered: dict[str, float]) -> bool:
    """Whether a command that started at `began`, and that got these answers, has to gather the facts again."""
    # An administrator may have repaired a host between the end of the old look and the start of this command.
    return known.ended < began or any(
        known.began < answered.get(name, 0) for name in known.unreachable
    )


def _look(desired: Desired, gathered_by: str, answered: dict[str, float]) -> HostVisit:
    """The facts of all hosts, shared by the commands of all members that run at the same time."""
    plain = desired.model_copy(
        update={"limits": DesiredLimits(), "known_cluster": ""}
    ).model_dump_json()
    key = hashlib.sha256(plain.encode()).hexdigest()[:16]
    topic = f"{desired.stack} preflight {key}"
    with stack_lock(f"{desired.stack} preflight", "preflight", WAIT_SECONDS, WAITING):
        known = _read(topic)
        if known is None or is_visit_outdated(known, STARTED_AT, answered):
            known = asyncio.run(_fresh(desired, gathered_by))
            if known.no_cluster:
                note_no_cluster(
                    desired.stack, {target.name: target.host.host_key for target in desired.members}
                )
            else:
                forget_no_cluster(desired.stack)
            local_notes.write_note(topic, known.model_dump_json())
        return known


def _read(topic: str) -> HostVisit | None:
    with suppress(ValueError):
        return HostVisit.model_validate_json(local_notes.read_note(topic))
    return None


async def _fresh(desired: Desired, gathered_by: str) -> HostVisit:
    async with Uploads(desired.members, desired.limits, patience=0) as hosts:
        seen = await visit_hosts(desired, hosts, gathered_by)
        if desired.preflight.url:
            return seen
        return seen.model_copy(update={"failed_uploads": await hosts.failed(seen.hosts)})
