"""Reads a command's previous output: one line of JSON that Pulumi passes to its next run."""

import json
import os
import time

PREVIOUS = "PULUMI_COMMAND_STDOUT"  # pulumi-command sets it for an update


def previous_output() -> str:
    """Return what this Pulumi command resource printed in its last run, or "" on its first."""
    return os.environ.get(PREVIOUS, "")


def previous_text(key: str) -> str:
    """Return `key` from the JSON that this Pulumi command resource last printed, or ""."""
    try:
        return str(json.loads(previous_output())[key] or "")
    except ValueError, KeyError, TypeError:
        return ""


def join_output(machine: str) -> str:
    """Return the output of `join` as JSON: `machine`, and a timestamp that triggers a rollout."""
    return json.dumps({"machine": machine, "at": time.time_ns()})
