"""Checks a cluster as `status` does, after a command has changed it."""

import asyncio

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.client_hosts.read import observe_with_clients
from etcd_cluster.observe.findings import with_inspections
from etcd_cluster.plan.findings.differences import Request
from etcd_cluster.plan.findings.findings import is_trouble
from etcd_cluster.plan.findings.refusals import is_reported
from etcd_cluster.plan.findings.verdict import (
    EXIT_NEEDS_ATTENTION,
    Verdict,
    judge_cluster,
    state_text,
    status_advice,
    verdict_text,
)
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.state.client_hosts.hosts import all_logins
from etcd_cluster.state.desired import Desired


def print_verdict(desired: Desired) -> int:
    """Check the cluster after a command, print warnings and its health, and return the exit code.

    Return 0 if the check itself fails.
    """
    verdict = _verdict_or_reason(desired)
    if isinstance(verdict, str):
        # CRITICAL: do not fail here. A user who retried would repeat a restore or a reboot.
        print_progress(verdict, last=True)
        return 0
    for finding in verdict.findings:
        print_progress(f"warning: {finding}")
    print_progress(verdict_text(verdict, desired), last=True)
    return EXIT_NEEDS_ATTENTION if verdict.failures(Request.OTHER) else 0


def state_after_failure(desired: Desired, error: OperationError) -> tuple[str, str]:
    """Check the cluster, and return its state and any advice to run `status`.

    The advice is empty unless `status` has a cause or a fix that `error` lacks.
    """
    verdict = _verdict_or_reason(desired)
    if isinstance(verdict, str):
        return verdict, ""
    members = set(verdict.issues)
    if error.fix:  # a refusal reports all members that matter, but not always as issues
        reported = {issue.member for issue in error.issues}
        members = set() if isinstance(error, RefusalError) else members - reported
    troubles = filter(is_trouble, verdict.findings)
    has_other_trouble = not all(is_reported(one, error.issues, error.fix) for one in troubles)
    pointer = (
        status_advice(desired, "To see what needs attention, run")
        if members or has_other_trouble
        else ""
    )
    return state_text(verdict, desired), pointer


def _verdict_or_reason(desired: Desired) -> Verdict | str:
    try:
        return asyncio.run(_read_verdict(desired))
    except (OperationError, KeyboardInterrupt) as failure:
        reason = str(failure) or "the check was interrupted"
        return f"{desired.cluster} was not checked after the command: {reason}"


async def _read_verdict(desired: Desired) -> Verdict:
    async with Connections(all_logins(desired), desired.limits, patience=0) as hosts:
        observation = await observe_with_clients(
            desired, hosts, member_seconds=desired.limits.observe
        )
        observation = await with_inspections(observation, desired, hosts, writes=True)
        return judge_cluster(observation, desired)
