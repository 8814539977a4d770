"""The previous output of a command: one line of JSON, which Pulumi gives to its next run."""

import json
import os
import time
from typing import Any

PREVIOUS = "PULUMI_COMMAND_STDOUT"  # pulumi-command sets it for an update


def previous_value(key: str) -> Any:  # noqa: ANN401  what the command printed
    """The value of this key in the previous output; None if there is none."""
    try:
        return json.loads(os.environ.get(PREVIOUS, ""))[key]
    except (ValueError, KeyError, TypeError):
        return None


def previous_text(key: str) -> str:
    """The same value as text; empty if there is none."""
    value = previous_value(key)
    return "" if value is None else str(value)


def join_output(machine: str) -> str:
    """The output of `join`. The time makes every output different, so the rollout runs."""
    return json.dumps({"machine": machine, "at": time.time_ns()})
