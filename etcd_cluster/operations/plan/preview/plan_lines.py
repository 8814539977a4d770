"""A plan for a person to read: one step a line. Pure."""

import re
from collections.abc import Sequence

# Before each further step of `describe_steps`, and before the effect of the restarts.
BREAK = re.compile(r", (?=then )|; (?=one member restarts |the cluster is unavailable )")
LABEL = "plan: "


def plan_lines(steps: str) -> list[str]:
    """The lines for `Preview.steps`, which is one line because `status --json` prints it."""
    first, *others = BREAK.split(steps)
    return [f"{LABEL}{first}", *(" " * len(LABEL) + step for step in others)]


def with_first_files(steps: str, clients: Sequence[str]) -> str:
    """The plan for machines that do not exist yet, and then that for the clients with hosts."""
    if not clients:
        return steps
    return f"{steps}, then write the files of these clients on their hosts: {', '.join(clients)}"
