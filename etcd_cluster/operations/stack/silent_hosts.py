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
from etcd_cluster.operations.state.desired import Desired, DesiredMember


def note_silent_hosts(desired: Desired, silent: Collection[DesiredMember], since: float) -> None:
    """Replaces the note. `since` is in seconds since 1970."""
    if not current_run().started_at:
        return
    note = {"run": current_run().started_at, "since": since, "hosts": list(map(_key, silent))}
    with suppress(OperationError):
        local_notes.write_note(_topic(desired), json.dumps(note))


def seconds_of_silence(desired: Desired) -> dict[str, float]:
    """How long ago this run has first missed each noted host, by member."""
    with suppress(ValueError, KeyError, TypeError):
        note = json.loads(local_notes.read_note(_topic(desired)))
        if note["run"] == current_run().started_at:
            seconds = max(0, time.time() - note["since"])
            roster = (*desired.members, *desired.departed)
            return {member.name: seconds for member in roster if _key(member) in note["hosts"]}
    return {}


def _key(member: DesiredMember) -> str:
    """Differs for the next machine of the same member."""
    return f"{member.name} {member.address} {member.host_identity}"


def _topic(desired: Desired) -> str:
    return f"{lock_name(desired)} silent hosts"
