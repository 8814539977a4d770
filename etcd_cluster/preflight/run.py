"""The preflight of one member or of all members: checks hosts before anything is installed."""

import asyncio
import hashlib
import json
import time
from contextlib import suppress

from etcd_cluster.common.copies import copy_with
from etcd_cluster.local.progress import print_progress
from etcd_cluster.preflight.boot import wait_for_boot
from etcd_cluster.preflight.evaluate import (
    all_findings,
    blocking_errors,
    is_before_bootstrap,
    preflight_refusal,
)
from etcd_cluster.preflight.facts import GatheredFacts
from etcd_cluster.preflight.finding import Finding
from etcd_cluster.preflight.gather import gather_facts
from etcd_cluster.preflight.uploads import Uploads
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.script import Script
from etcd_cluster.stack import local_notes
from etcd_cluster.stack.cache import STARTED_AT, WAIT_SECONDS, SharedResult
from etcd_cluster.stack.export import read_vm_users
from etcd_cluster.stack.lock import lock_name, stack_lock
from etcd_cluster.stack.no_cluster import forget_no_cluster, note_no_cluster
from etcd_cluster.state.desired import Desired, DesiredLimits

Findings = tuple[Finding, ...]


def run_preflight(desired: Desired, member: str | None, *, again: bool = False) -> Findings:
    """Check the hosts for `member`, or for all if None, and return the findings.

    Raise RefusalError if errors prevent the installation. Set `again` for a member that has passed
    before: unreachable hosts are then tolerated.
    """
    desired = read_vm_users(desired)
    all_names = {target.name for target in desired.members}
    names = {member} if member else all_names
    gatherer = member or ""
    gathered = _shared_facts(desired, gatherer, asyncio.run(_wait_for_hosts(desired, names)))
    missing = _hosts_missing_for_bootstrap(desired, gathered) - names
    if missing:
        gathered = _shared_facts(desired, gatherer, asyncio.run(_wait_for_hosts(desired, missing)))
    findings = all_findings(desired, gathered)
    if blocking_errors(findings, desired, gathered, names, again=again):
        raise preflight_refusal(findings, desired, gathered, gatherer)
    if measured := _measured_values(findings, names):
        print_progress(measured)
    return findings


def results_without_waiting(
    desired: Desired, gathered_by: str, *, again: bool
) -> tuple[Findings, dict[str, SharedResult]]:
    """Run the preflight without waiting. Return all findings, and each passing member's output."""
    desired = read_vm_users(desired)
    gathered = _shared_facts(desired, gathered_by, {})
    if _hosts_missing_for_bootstrap(desired, gathered):
        return (), {}
    findings = all_findings(desired, gathered)
    return findings, {
        name: SharedResult(_measured_values(findings, {name}), findings_json(findings))
        for name in gathered.hosts
        if not blocking_errors(findings, desired, gathered, {name}, again=again)
    }


def _hosts_missing_for_bootstrap(desired: Desired, gathered: GatheredFacts) -> set[str]:
    """Return the unreachable existing hosts, if the cluster is not bootstrapped yet."""
    if not is_before_bootstrap(gathered):
        return set()
    return set(gathered.unreachable) & set(desired.preflight.existing)


def findings_json(findings: Findings) -> str:
    """Format the findings as the JSON that the `preflight` command prints."""
    return json.dumps([finding.model_dump(by_alias=True) for finding in findings])


def _measured_values(findings: Findings, names: set[str]) -> str:
    """Return a progress line for each informational finding on these hosts.

    Warnings are reported by cli/ instead, because Pulumi truncates progress lines.
    """
    return "\n".join(
        f"{finding.host}: {finding.found}"
        for finding in findings
        if finding.host in names and finding.level == "ok"
    )


async def _wait_for_hosts(desired: Desired, names: set[str]) -> dict[str, float]:
    """Wait up to limits.connect for the hosts, and return the time at which each one answered.

    For a new machine, also wait for cloud-init, which restarts sshd. The preflight checks that
    follow try to connect only once, and would fail during that restart.
    """
    targets = tuple(target for target in desired.members if target.name in names)
    answered_at: dict[str, float] = {}
    async with Connections(targets, desired.limits) as hosts:

        async def wait_for_host(name: str) -> None:
            if name in desired.preflight.existing:
                await hosts.run(name, Script("clock"))
            else:
                await wait_for_boot(desired.target(name), desired.limits, hosts)
            answered_at[name] = time.time()

        await asyncio.gather(*map(wait_for_host, sorted(names)), return_exceptions=True)
    return answered_at


def are_facts_outdated(
    gathered: GatheredFacts, began: float, answered_at: dict[str, float]
) -> bool:
    """Return whether the cached host facts were gathered before the Unix time `began`.

    They are also outdated if a host that they list as unreachable has answered since.
    """
    if gathered.ended < began:  # an administrator may have repaired a host in between
        return True
    return any(gathered.began < answered_at.get(name, 0) for name in gathered.unreachable)


def _shared_facts(
    desired: Desired, gathered_by: str, answered_at: dict[str, float]
) -> GatheredFacts:
    """Return the facts of all hosts, gathered once for the concurrent commands of all members."""
    topic = _note_topic(desired)
    with stack_lock(f"{lock_name(desired)} preflight", "preflight", WAIT_SECONDS, is_quiet=True):
        gathered = _read_cached_facts(topic)
        if gathered is not None and not are_facts_outdated(gathered, STARTED_AT, answered_at):
            return gathered
        gathered = asyncio.run(_connect_and_gather(desired, gathered_by))
        if gathered.has_no_cluster:
            host_keys = {target.name: target.host.host_key for target in desired.members}
            note_no_cluster(lock_name(desired), host_keys)
        else:
            forget_no_cluster(lock_name(desired))
        local_notes.write_note(topic, gathered.model_dump_json())
        return gathered


def _note_topic(desired: Desired) -> str:
    """Return a cache key that is equal for desired states that lead to the same facts."""
    relevant = copy_with(desired, limits=DesiredLimits(), known_cluster="")
    digest = hashlib.sha256(relevant.model_dump_json().encode()).hexdigest()[:16]
    return f"{lock_name(desired)} preflight {digest}"


def _read_cached_facts(topic: str) -> GatheredFacts | None:
    with suppress(ValueError):
        return GatheredFacts.model_validate_json(local_notes.read_note(topic))
    return None


async def _connect_and_gather(desired: Desired, gathered_by: str) -> GatheredFacts:
    async with Uploads(desired.members, desired.limits, patience=0) as hosts:
        gathered = await gather_facts(desired, hosts, gathered_by)
        if desired.preflight.url:
            return gathered
        return copy_with(gathered, failed_uploads=await hosts.failed(gathered.hosts))
