"""Reads a command's previous output: one line of JSON that Pulumi passes to its next run."""

import json
import os
import time

PREVIOUS = "PULUMI_COMMAND_STDOUT"  # pulumi-command sets it for an update


def previous_output() -> str:
    """Return the command's previous output, or "" on its first run."""
    return os.environ.get(PREVIOUS, "")


def previous_text(key: str) -> str:
    """Return the value of `key` in the previous output, or "" if there is none."""
    try:
        return str(json.loads(previous_output())[key] or "")
    except (ValueError, KeyError, TypeError):
        return ""


def join_output(machine: str) -> str:
    """Return the output of `join`. Its timestamp makes it unique, which triggers the rollout."""
    return json.dumps({"machine": machine, "at": time.time_ns()})
