"""Records which hosts that this Pulumi run removes were already unreachable when it started.

Three commands run in sequence to delete a member. Without the note, each would wait for its host.
"""

import json
import time
from collections.abc import Collection
from contextlib import suppress

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.stack import local_notes
from etcd_cluster.stack.lock import lock_name
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.state.desired import Desired


def note_silent_hosts(desired: Desired, names: Collection[str], since: float) -> None:
    """Record that these hosts have been unreachable since the Unix time `since`."""
    if not current_run().started_at:
        return
    note = {"run": current_run().started_at, "since": since, "members": sorted(names)}
    with suppress(OperationError):
        local_notes.write_note(_topic(desired), json.dumps(note))


def seconds_of_silence(desired: Desired, name: str) -> float:
    """Return how long this run has known the member's recorded host to be unreachable, or 0."""
    with suppress(ValueError, KeyError, TypeError):
        note = json.loads(local_notes.read_note(_topic(desired)))
        if note["run"] == current_run().started_at and name in note["members"]:
            return max(0, time.time() - float(note["since"]))
    return 0


def _topic(desired: Desired) -> str:
    return f"{lock_name(desired)} silent hosts"
