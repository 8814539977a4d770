"""Checks a cluster as `status` does, after a command has changed it."""

import asyncio

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.observe.client_hosts.read import observe_with_clients
from etcd_cluster.operations.observe.findings import with_inspections
from etcd_cluster.operations.plan.findings.refusals import is_reported
from etcd_cluster.operations.plan.findings.verdict import (
    Verdict,
    code_after_change,
    judge_cluster,
    verdict_text,
)
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.state.client_hosts.hosts import all_logins
from etcd_cluster.operations.state.desired import Desired


def print_verdict(command: str, desired: Desired, error: OperationError | None) -> int:
    """Check the cluster after a command, print warnings and its health, and return the exit code.

    Skip the warnings that `error` already reports. Return 0 if the check itself fails.
    """
    try:
        verdict = asyncio.run(_read_verdict(desired))
    except (OperationError, KeyboardInterrupt) as failure:
        # CRITICAL: do not fail here. A user who retried would repeat a restore or a reboot.
        reason = str(failure) or "the check was interrupted"
        print_progress(f"{desired.cluster} was not checked after {command}: {reason}", last=True)
        return 0
    for finding in verdict.findings:
        if not (error and is_reported(finding, error.issues, error.fix)):
            print_progress(f"warning: {finding}")
    unfinished = f"{command} did not finish. " if error and not verdict.problems else ""
    print_progress(unfinished + verdict_text(verdict, desired), last=True)
    return code_after_change(verdict.problems)


async def _read_verdict(desired: Desired) -> Verdict:
    async with Connections(all_logins(desired), desired.limits, patience=0) as hosts:
        observation = await observe_with_clients(
            desired, hosts, member_seconds=desired.limits.observe
        )
        return judge_cluster(await with_inspections(observation, desired, hosts), desired)
