"""Detects steps that a run would repeat because they have no lasting effect. Pure."""

from collections.abc import Sequence

from etcd_cluster.plan.steps import AddLearner, DisarmAlarms, Downgrade, PromoteLearner, Start, Step

# These steps have a lasting effect, so they are planned again only if something undid them.
LASTING = (AddLearner, PromoteLearner, Downgrade, DisarmAlarms)
STARTS = 2  # attempts in a row to start the same members


def _effect(step: Step) -> tuple[type[Step], tuple[str, ...]]:
    """Return the type of the step and what it changes, regardless of its reason."""
    if isinstance(step, Downgrade):
        return Downgrade, (step.minor,)
    return type(step), () if isinstance(step, DisarmAlarms) else step.members


def repeated_step_error(step: Step, done: Sequence[Step]) -> str:
    """Return an error message if a step that should be needed only once is in `done`, else ""."""
    effects = list(map(_effect, done))
    if isinstance(step, Start) and effects[-STARTS:] == STARTS * [_effect(step)]:
        return f"the step '{step.action}' was done {STARTS} times, but etcd did not start"
    if not isinstance(step, LASTING) or _effect(step) not in effects:
        return ""
    problem = f"the step '{step.action}' was done and then undone, so it is not repeated."
    if later := done[effects.index(_effect(step)) + 1 :]:
        return f"{problem} The steps after it were: {', then '.join(map(str, later))}."
    return problem
