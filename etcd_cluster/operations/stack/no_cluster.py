"""Notes that a stack has no cluster yet. The preflight writes this note, so that `join` need not connect to any host.

This module imports nothing slow, so a command that finds the note ends at once.
"""

import json
import time
from collections.abc import Mapping
from contextlib import suppress

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import local_notes

TOPIC = " no cluster"
SECONDS = 600.0  # the note is valid for so long, because another machine may run the same stack


def note_no_cluster(stack: str, hosts: Mapping[str, str]) -> None:
    """Notes that all these hosts answered and none has a member. `hosts` has the host keys by the names of members."""
    with suppress(OperationError):  # without the note, `join` observes the hosts itself
        local_notes.write_note(
            f"{stack}{TOPIC}", json.dumps({"until": time.time() + SECONDS, "hosts": dict(hosts)})
        )


def forget_no_cluster(stack: str) -> None:
    """Deletes the note. Must be called before a cluster is bootstrapped."""
    local_notes.delete_note(f"{stack}{TOPIC}")


def has_no_cluster_note(wanted: str) -> bool:
    """Whether a valid note for exactly these members and hosts exists."""
    with suppress(ValueError, KeyError, TypeError):
        asked = json.loads(wanted)
        known = json.loads(local_notes.read_note(f"{asked['stack']}{TOPIC}"))
        hosts = {one["name"]: one["host"]["host_key"] for one in asked["members"]}
        return bool(known["hosts"] == hosts and time.time() < known["until"])
    return False
