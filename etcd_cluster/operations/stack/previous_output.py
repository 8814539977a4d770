"""The previous output of a command: one line of JSON, which Pulumi gives to its next run."""

import json
import os
import time

PREVIOUS = "PULUMI_COMMAND_STDOUT"  # pulumi-command sets it for an update


def previous_output() -> str:
    """The whole line; empty before the first run."""
    return os.environ.get(PREVIOUS, "")


def previous_text(key: str) -> str:
    """The value of this key in the previous output; empty if there is none."""
    try:
        return str(json.loads(previous_output())[key] or "")
    except (ValueError, KeyError, TypeError):
        return ""


def join_output(machine: str) -> str:
    """The output of `join`. The time makes every output different, so the rollout runs."""
    return json.dumps({"machine": machine, "at": time.time_ns()})
