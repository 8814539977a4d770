"""Records which hosts that this Pulumi run removes were already unreachable when it started.

Three commands run in sequence to delete a member. Without the note, each would wait for its host.
"""

import json
import time
from collections.abc import Collection

from etcd_cluster.stack.lock import lock_name
from etcd_cluster.stack.run_notes import read_run_note, write_run_note
from etcd_cluster.state.desired import Desired


def note_silent_hosts(desired: Desired, names: Collection[str], since: float) -> None:
    """Record that these hosts have been unreachable since the Unix time `since`."""
    write_run_note(_topic(desired), json.dumps(dict.fromkeys(names, since)))


def seconds_of_silence(desired: Desired, name: str) -> float:
    """Return how long this run has known the member's recorded host to be unreachable, or 0."""
    silent_since: dict[str, float] = json.loads(read_run_note(_topic(desired)) or "{}")
    return max(0, time.time() - silent_since[name]) if name in silent_since else 0


def _topic(desired: Desired) -> str:
    return f"{lock_name(desired)} silent hosts"
