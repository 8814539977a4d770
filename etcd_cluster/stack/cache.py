"""Shares results among the commands of one `pulumi up`, so that only one connects to the hosts.

This module imports nothing slow, so a command that finds its result here exits quickly.
"""

import hashlib
import json
import time
from collections.abc import Callable
from contextlib import suppress
from typing import NamedTuple

from etcd_cluster.stack import local_notes
from etcd_cluster.stack.lock import lock_name_in_json, stack_lock

STARTED_AT = time.time()
# How long a result is valid for commands that start after it. Pulumi runs only some commands at
# the same time, and starts the last ones when the first result is complete.
# No machine can be recreated and boot in this time.
VALID_SECONDS = 3.0
# How long to wait for another command. It has its own limits, and its lock ends when it dies.
WAIT_SECONDS = 3600.0


class SharedResult(NamedTuple):
    """The cached output of a command for one member, which saves it from connecting to hosts."""

    progress: str
    text: str  # standard output


FindResults = Callable[[], dict[str, SharedResult]]


def shared_result(
    question: str, desired_json: str, member: str, find: FindResults
) -> SharedResult | None:
    """Return the output of the command `question` for `member` from a short-lived cache.

    On a cache miss, `find` computes the results of all members. Return None if `member` has none.
    Only successes are shared, because an administrator may have fixed a failure since then.
    """
    try:
        cluster = lock_name_in_json(json.loads(desired_json))
    except ValueError, KeyError, TypeError:
        return None  # the command itself reports what is not valid
    key = hashlib.sha256(f"{question}\n{desired_json}".encode()).hexdigest()
    topic = f"{cluster} shared {question}"  # a separate lock, because `find` may take others
    with stack_lock(topic, question, WAIT_SECONDS, is_quiet=True):
        results = _read_results(topic, key)
        if results is None:
            results = find()
            note = {"key": key, "ended": time.time(), "results": results}
            local_notes.write_note(topic, json.dumps(note))
    return results.get(member)


def _read_results(topic: str, key: str) -> dict[str, SharedResult] | None:
    with suppress(ValueError, KeyError, TypeError):
        note = json.loads(local_notes.read_note(topic))
        if note["key"] == key and note["ended"] >= STARTED_AT - VALID_SECONDS:
            return {name: SharedResult(*result) for name, result in note["results"].items()}
    return None
