"""`preflight`: checks hosts, and reports the warnings. Everything else waits for it, so it imports no planner."""

import json
from collections.abc import Collection

from etcd_cluster.operations.commands.shared.arguments import Answer, Arguments
from etcd_cluster.operations.commands.shared.diagnostics import warn
from etcd_cluster.operations.commands.shared.inputs import read_input
from etcd_cluster.operations.preflight.run import results_without_waiting, run_preflight
from etcd_cluster.operations.stack.cache import SharedResult
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.names import group_by_text


def answer(asked: Arguments, desired: Desired) -> Answer:
    """The findings as JSON, after a wait for hosts that still boot; RefusalError if a finding stops the run."""
    findings = run_preflight(desired, asked.member, again=asked.again)
    _report(
        findings, [asked.member] if asked.member else [target.name for target in desired.members]
    )
    return Answer(findings)


def found(asked: Arguments, wanted: str) -> dict[str, SharedResult]:
    """The output of `preflight` for each member that passes without waiting for any host. Reports all warnings once."""
    asked, desired = read_input(asked, wanted)
    results = results_without_waiting(desired, asked.member or "", again=asked.again)
    for one in list(results.values())[:1]:  # each has the findings of all hosts
        _report(one.text, results)
    return results


def _report(findings: str, names: Collection[str]) -> None:
    """Reports the findings on these hosts that do not stop the run, in lines that a terminal can wrap."""
    lines = group_by_text(
        (one["host"], f"{one['found']}. What to do: {one['way_out']}")
        for one in json.loads(findings)
        if one["host"] in names and one["level"] != "ok"
    )
    if lines:
        warn("\n".join(["these findings of the preflight do not stop the run:", *lines]))
