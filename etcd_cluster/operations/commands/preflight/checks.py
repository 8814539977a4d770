"""Checks hosts and reports warnings. The whole run waits for this, so it imports no planner."""

import json
from collections.abc import Collection

from etcd_cluster.operations.commands.shared.diagnostics import warn
from etcd_cluster.operations.preflight.finding import finding_text
from etcd_cluster.operations.preflight.run import results_without_waiting, run_preflight
from etcd_cluster.operations.stack import local_notes
from etcd_cluster.operations.stack.cache import SharedResult
from etcd_cluster.operations.stack.lock import lock_name
from etcd_cluster.operations.stack.pulumi_run import current_run
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.names import group_by_text


def check_after_boot(desired: Desired, member: str | None, *, again: bool) -> str:
    """Wait for `member`'s host (None: all hosts) to boot, check it, and return findings as JSON.

    Raise RefusalError if a finding is fatal.
    """
    findings = run_preflight(desired, member, again=again)
    _report_warnings(desired, findings, [member] if member else desired.names)
    return findings


def check_without_waiting(desired: Desired, member: str, *, again: bool) -> dict[str, SharedResult]:
    """Check the hosts without waiting for any to boot, and return the passed results by member."""
    results = results_without_waiting(desired, member, again=again)
    if results:
        first = next(iter(results.values()))  # every result contains the findings of all hosts
        _report_warnings(desired, first.text, results)
    return results


def _report_warnings(desired: Desired, findings: str, names: Collection[str]) -> None:
    """Print the warnings in the JSON `findings` for the hosts in `names`, once per Pulumi run."""
    problems = [finding for finding in json.loads(findings) if finding["level"] != "ok"]
    if new_names := _unreported(desired, {one["host"] for one in problems}.intersection(names)):
        lines = group_by_text(
            (finding["host"], finding_text(finding["found"], finding["way_out"]).rstrip())
            for finding in problems
            if finding["host"] in new_names
        )
        for line in lines:
            warn(f"preflight of {line}")


def _unreported(desired: Desired, names: set[str]) -> set[str]:
    """Return the hosts whose preflight warnings this run has not printed, and mark them as done.

    A command that starts late checks all hosts again, and would repeat the warnings.
    """
    run = current_run()
    if not run.engine:
        return names
    mark = f"{run.engine} {run.started_at}"
    topics = {name: f"{lock_name(desired)} preflight reported {name}" for name in names}
    unreported = {name for name in names if local_notes.read_note(topics[name]) != mark}
    for name in unreported:
        local_notes.write_note(topics[name], mark)
    return unreported
