"""Results that commands of one `pulumi up` share, so that only one of them has to connect to the hosts.

This module imports nothing slow, so a command that finds its result here ends at once.
"""

import hashlib
import json
import time
from collections.abc import Callable
from contextlib import suppress
from typing import NamedTuple

from etcd_cluster.operations.stack import local_notes
from etcd_cluster.operations.stack.lock import stack_lock

STARTED_AT = time.time()
# Seconds that a result is valid for commands that start after it. Pulumi runs only some commands at the same time, and
# starts the last ones when the first result is complete. No machine can be recreated and boot in this time.
RECENT = 3.0
WAIT_SECONDS = 3600.0  # seconds to wait for another command: it has its own limits, and its lock ends when it dies
WAITING = "waiting: another preflight checks the hosts"


class SharedResult(NamedTuple):
    """The output of a command that has nothing else to do for a member."""

    words: str  # progress lines
    text: str  # standard output


Find = Callable[[], dict[str, SharedResult]]


def shared_result(question: str, wanted: str, member: str, find: Find) -> SharedResult | None:
    """The result for the member, from `find` or from a command that has just ended; None if there is no result.

    Only good results are shared. An administrator may have repaired a bad one since then.
    """
    try:
        stack = str(json.loads(wanted)["stack"])
    except (ValueError, KeyError, TypeError):
        return None  # the command itself reports what is not valid
    key = hashlib.sha256(f"{question}\n{wanted}".encode()).hexdigest()
    topic = f"{stack} shared {question}"  # a separate lock, because `find` may take others
    with stack_lock(topic, question, WAIT_SECONDS, WAITING):
        results = _read(topic, key)
        if results is None:
            results = find()
            local_notes.write_note(
                topic, json.dumps({"key": key, "ended": time.time(), "results": results})
            )
    return results.get(member)


def _read(topic: str, key: str) -> dict[str, SharedResult] | None:
    with suppress(ValueError, KeyError, TypeError):
        known = json.loads(local_notes.read_note(topic))
        if known["key"] == key and known["ended"] >= STARTED_AT - RECENT:
            return {name: SharedResult(*result) for name, result in known["results"].items()}
    return None
