"""Caches the preflight's result that no cluster exists yet, so `join` need not connect to hosts.

This module imports nothing slow, so a command that finds the note exits quickly.
"""

import json
import time
from collections.abc import Mapping
from contextlib import suppress

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.stack import local_notes
from etcd_cluster.stack.lock import lock_name_in_json

VALID_SECONDS = 600.0  # not longer, because another machine may run the same stack


def note_no_cluster(lock_name: str, hosts: Mapping[str, str]) -> None:
    """Cache locally that all these hosts answered and that none has an etcd member.

    `hosts` maps member names to host keys.
    """
    note = {"until": time.time() + VALID_SECONDS, "hosts": dict(hosts)}
    with suppress(OperationError):  # without the note, `join` observes the hosts itself
        local_notes.write_note(_topic(lock_name), json.dumps(note))


def forget_no_cluster(lock_name: str) -> None:
    """Delete the cached result that no cluster exists. Call this before every bootstrap."""
    local_notes.delete_note(_topic(lock_name))


def has_no_cluster_note(desired_json: str) -> bool:
    """Return whether a recent preflight found no cluster on exactly these members' hosts."""
    with suppress(ValueError, KeyError, TypeError):
        desired = json.loads(desired_json)
        note = json.loads(local_notes.read_note(_topic(lock_name_in_json(desired))))
        hosts = {member["name"]: member["host"]["host_key"] for member in desired["members"]}
        return bool(note["hosts"] == hosts and time.time() < note["until"])
    return False


def _topic(lock_name: str) -> str:
    return f"{lock_name} no cluster"
