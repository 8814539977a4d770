"""Checks hosts and reports warnings. The whole run waits for this, so it imports no planner."""

import asyncio
from collections.abc import Collection, Iterable, Sequence

from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.text_layout import paragraphs, sentence
from etcd_cluster.preflight.finding import (
    Finding,
    finding_text,
    group_by_fix,
    problem_lines,
)
from etcd_cluster.preflight.run import (
    Findings,
    findings_json,
    results_without_waiting,
    run_preflight,
)
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.stack.cache import SharedResult
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.stack.lock import lock_name
from etcd_cluster.stack.run_notes import read_run_note, write_run_note
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import BrokenLink


def check_after_boot(desired: Desired, member: str | None, *, again: bool) -> str:
    """Wait for `member`'s host (None: all hosts) to boot, check it, and return findings as JSON.

    Raise RefusalError if a finding is fatal.
    """
    findings = run_preflight(desired, member, again=again)
    if any(one.is_blocked_connection for one in findings) and desired.known_cluster:
        findings = _with_source_nat(findings, desired)
    _report_warnings(desired, findings, [member] if member else desired.names)
    return findings_json(findings)


def _with_source_nat(findings: Findings, desired: Desired) -> Findings:
    """Return the findings with the fix that `status` has for NAT, which looks like a firewall."""
    # Slow to import.
    from etcd_cluster.observe.cluster import observe  # noqa: PLC0415
    from etcd_cluster.observe.links import with_links  # noqa: PLC0415
    from etcd_cluster.state.links import describe_links, repair_links_action  # noqa: PLC0415

    async def read_links() -> Sequence[BrokenLink]:
        async with Connections(desired.members, desired.limits, patience=0) as hosts:
            observation = await with_links(await observe(desired, hosts), desired, hosts)
        return observation.known_broken_links

    links = asyncio.run(read_links())
    if not any(link.strangers for link in links):
        return findings
    fix = f"{sentence(describe_links(links))} {sentence(str(repair_links_action(links)))}"
    return tuple(copy_with(one, fix=fix) if one.is_blocked_connection else one for one in findings)


def check_without_waiting(desired: Desired, member: str, *, again: bool) -> dict[str, SharedResult]:
    """Check the hosts without waiting for any to boot. Return each passing member's result."""
    findings, results = results_without_waiting(desired, member, again=again)
    _report_warnings(desired, findings, results)
    return results


def _report_warnings(desired: Desired, findings: Iterable[Finding], names: Collection[str]) -> None:
    """Print the warnings in `findings` for the hosts in `names`, once per Pulumi run."""
    problems = [one for one in findings if one.level != "ok" and one.host in names]
    hosts = _unreported(desired, {one.host for one in problems})
    for group in group_by_fix(one for one in problems if one.host in hosts):
        fix = "".join(_unreported(desired, {group[0].fix}))
        warn(f"preflight of {finding_text(paragraphs(problem_lines(group)), fix)}")


def _unreported(desired: Desired, subjects: set[str]) -> set[str]:
    """Return the `subjects` that this Pulumi run has not reported yet, and mark them as reported.

    A subject is a host name or the text of a fix. Each member has its own preflight command, and
    one that starts late checks all hosts again and would otherwise repeat the warnings.
    """
    topics = {one: f"{lock_name(desired)} preflight reported {one}" for one in subjects}
    unreported = {one for one in subjects if not read_run_note(topics[one])}
    for one in unreported:
        write_run_note(topics[one])
    return unreported
