"""Detects steps that a run would repeat because something undid them. Pure."""

from collections.abc import Sequence

from etcd_cluster.operations.plan.steps import (
    AddLearner,
    DisarmAlarms,
    Downgrade,
    PromoteLearner,
    Step,
)

# These steps have a lasting effect, so they are planned again only if something undid them.
LASTING = (AddLearner, PromoteLearner, Downgrade, DisarmAlarms)


def why_in_vain(step: Step, done: Sequence[Step]) -> str:
    """Return an error message if this run already did the step and it was undone, else ""."""
    actions = [earlier.action for earlier in done]
    if not isinstance(step, LASTING) or step.action not in actions:
        return ""
    problem = f"the step '{step.action}' was done and then undone, so it is not repeated."
    if later := done[actions.index(step.action) + 1 :]:
        return f"{problem} The steps after it were: {', then '.join(map(str, later))}."
    return problem
