"""A plan for a person to read: one step a line. Pure."""

import re

# Before each further step of `describe_steps`, and before the effect of the restarts.
BREAK = re.compile(r", (?=then )|; (?=one member restarts |the cluster is unavailable )")
LABEL = "plan: "


def plan_lines(steps: str) -> list[str]:
    """The lines for `Preview.steps`, which is one line because `status --json` prints it."""
    first, *others = BREAK.split(steps)
    return [f"{LABEL}{first}", *(" " * len(LABEL) + step for step in others)]
