"""Finds a step that a run would do in vain, because it was done and then undone. Pure."""

from collections.abc import Sequence

from etcd_cluster.operations.plan.steps import (
    AddLearner,
    DisarmAlarms,
    Downgrade,
    PromoteLearner,
    Step,
)

# Their result lasts. So a plan has one of them again only if something has undone it.
LASTING = (AddLearner, PromoteLearner, Downgrade, DisarmAlarms)


def why_in_vain(step: Step, done: Sequence[Step]) -> str:
    """What has happened since the run did this step; empty if the run may do it."""
    actions = [earlier.action for earlier in done]
    if not isinstance(step, LASTING) or step.action not in actions:
        return ""
    problem = f"the step '{step.action}' was done and then undone, so it is not repeated."
    if later := done[actions.index(step.action) + 1 :]:
        return f"{problem} The steps after it were: {', then '.join(map(str, later))}."
    return problem
