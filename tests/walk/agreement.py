"""The fifth law: `pulumi up` refuses what the preview refuses, and does what the preview plans."""

import io
from collections.abc import Sequence
from contextlib import redirect_stderr
from unittest.mock import patch

from etcd_cluster.plan.preview.plan_text import NO_STEPS, NOTHING_TO_CHANGE
from etcd_cluster.review.review import Review
from tests.simulated_pulumi.stack import Result
from tests.walk.hosts import Run
from tests.walk.laws import BrokenLawError
from tests.walk.program import advice
from tests.walk.program.runs import run_pulumi
from tests.walk.world import World


def preview_and_up(run: Run, arguments: Sequence[str], *, has_cluster: bool = True) -> Result:
    """Run both, as `pulumi up` does, and compare the decision of the preview with that of --skip-preview."""
    if not (run.world.checks_previews or _is_exempt(run.world)):
        return _up_unless_refused(run, arguments, has_cluster)
    preview = run_pulumi(run, arguments, is_preview=True, has_cluster=has_cluster)
    if preview.code:
        refusal = advice.first_error(preview)
        if not _is_exempt(run.world) and (changed := _changes_without_preview(run, arguments, has_cluster)):
            raise BrokenLawError(f"law 5: 'up --skip-preview' changes resources ({changed}) despite: {refusal}")
        raise refusal
    planned = [review for review in advice.reviews if review.cluster == "c" and _has_steps(review)]
    warned = advice.printed_fix("\n".join(message.text for message in preview.messages))
    result = run_pulumi(run, arguments, has_cluster=has_cluster)
    if result.code and not run.world.stack.desired and not (error := advice.first_error(result)).fix:
        error.fix = warned  # `status` cannot read such a stack, so the preview has the only advice
        raise error
    has_rolled_out = any(operation.name == "c-rollout" for operation in result.operations)
    if planned and not (result.code or has_rolled_out or run.has_shifted):
        raise BrokenLawError(f"law 5: 'pulumi up' has not done what the preview planned: {planned[0].plan.line}")
    return result


def _up_unless_refused(run: Run, arguments: Sequence[str], has_cluster: bool) -> Result:
    """Rely on this law: the preview is needed only for the message of a run that stops before any operation."""
    result = run_pulumi(run, arguments, has_cluster=has_cluster)
    if result.code and not result.operations and not run.made_changes:
        error, preview = (
            advice.first_error(result),
            run_pulumi(run, arguments, is_preview=True, has_cluster=has_cluster),
        )
        raise advice.first_error(preview) if preview.code else error
    return result


def _changes_without_preview(run: Run, arguments: Sequence[str], has_cluster: bool) -> str:
    """Return the operations that would succeed. The rollout itself may refuse, if nothing changes before it."""
    world = run.world.copy()
    world.shifts = ()
    with patch.dict(vars(run), vars(Run(world))), redirect_stderr(io.StringIO()):
        result = run_pulumi(run, arguments, has_cluster=has_cluster)
    return ", ".join(map(str, result.operations))


def _is_exempt(world: World) -> bool:
    """Return whether only a later resource may refuse this run.

    Before any run has reached the cluster, one only creates resources. And without quorum, or during a restore, a
    restore needs the hosts and files that the run records and installs.
    """
    has_membership = any(member.membership for member in world.stack.members.values())
    read = [name for name in world.configuration.names if world.machines[name].is_accessible]
    has_quorum = any(world.has_quorum(name) and name not in world.successors for name in read)
    return not has_membership or not has_quorum or world.is_restoring


def _has_steps(review: Review) -> bool:
    if review.plan in {None, NO_STEPS}:
        return False
    return not review.plan.steps[0].startswith(("pause: ", NOTHING_TO_CHANGE))
