"""Gives each command that changes a cluster its entry in the history."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime

from etcd_cluster.advice.errors import OperationError, StoppedError
from etcd_cluster.apply.history import RUN_LOG, RunLog
from etcd_cluster.local.progress import STEP_DISPLAYS
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.lock import operator_and_machine
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.run_notes import read_edits, read_override
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.history import HistoryEntry, bounded


@asynccontextmanager
async def in_history(command: str, desired: Desired, hosts: Hosts) -> AsyncIterator[None]:
    """Record the command that runs in this context on the hosts, if it changes the cluster."""
    operator, machine = operator_and_machine()
    entry = HistoryEntry(
        time=datetime.now(UTC),
        operator=operator,
        machine=machine,
        stack=desired.stack,
        command=current_run().command or command,
        edits=bounded(read_edits(desired.stack, desired.cluster)),
        override="".join(bounded([read_override(desired.stack, desired.cluster)])),
    )
    log = RunLog(entry, hosts, desired.limits.observe)
    token = RUN_LOG.set(log)
    STEP_DISPLAYS.add(log.note_step)
    try:
        yield
    except OperationError as error:
        await log.write(log.done, "interrupted" if isinstance(error, StoppedError) else "failed")
        raise
    else:
        await log.write(log.done, log.result)
    finally:
        STEP_DISPLAYS.remove(log.note_step)
        RUN_LOG.reset(token)


def note_failure() -> None:
    """Record that the command fails, although it raises no error."""
    if log := RUN_LOG.get():
        log.result = "failed"
