"""The note that hosts which this run of Pulumi gives up have not answered at its start.

Three commands delete a member, one after the other. Without the note, each would wait for its host.
"""

import json
import time
from collections.abc import Collection
from contextlib import suppress

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import local_notes
from etcd_cluster.operations.stack.lock import lock_name
from etcd_cluster.operations.stack.pulumi_run import current_run
from etcd_cluster.operations.state.desired import Desired


def note_silent_hosts(desired: Desired, names: Collection[str], since: float) -> None:
    """Replaces the note. `since` is in seconds since 1970."""
    if not current_run().started_at:
        return
    note = {"run": current_run().started_at, "since": since, "members": sorted(names)}
    with suppress(OperationError):
        local_notes.write_note(_topic(desired), json.dumps(note))


def seconds_of_silence(desired: Desired, name: str) -> float:
    """How long ago this run has first missed the recorded host of this member; 0 if it has not."""
    with suppress(ValueError, KeyError, TypeError):
        note = json.loads(local_notes.read_note(_topic(desired)))
        if note["run"] == current_run().started_at and name in note["members"]:
            return max(0, time.time() - float(note["since"]))
    return 0


def _topic(desired: Desired) -> str:
    return f"{lock_name(desired)} silent hosts"
