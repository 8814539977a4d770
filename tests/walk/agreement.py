"""The fifth law: `pulumi up` refuses what the preview refuses, and does what the preview plans."""

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.plan.preview.blocked import may_prepare_restore
from etcd_cluster.plan.preview.plan_text import NO_STEPS
from etcd_cluster.review.review import Review
from tests.walk.engine import Up
from tests.walk.laws import BrokenLawError


def preview_and_up(up: Up) -> None:
    """Run both, as `pulumi up` does, and compare the decision of the preview with that of --skip-preview."""
    try:
        review = up.preview()
    except RefusalError as refusal:
        if not _is_refused_in_time(up) and not exemption(up):
            raise BrokenLawError(f"law 5: 'up --skip-preview' changes resources despite: {refusal}") from None
        raise
    up.update()
    if _has_steps(review) and not (up.has_rolled_out or up.run.has_shifted):
        raise BrokenLawError(f"law 5: 'pulumi up' has not done what the preview planned: {review.plan.line}")


def _is_refused_in_time(up: Up) -> bool:
    try:
        up.check()
    except OperationError:
        return True
    return False


def exemption(up: Up) -> str:
    """Return why only a later resource may refuse this run, or an empty string."""
    if not any(resources.membership for resources in up.stack.members.values()):
        return "no run has reached the cluster: this one only creates resources, and Ownership guards the hosts"
    if not up.changes_resources:
        return "no resource changes before the rollout, which refuses by itself"
    result = up.look()
    if may_prepare_restore(result.observation, result.desired, result.recreated):
        return "without quorum, a restore needs the hosts and files that this run records and installs"
    return ""


def _has_steps(review: Review | None) -> bool:
    if review is None or review.plan in {None, NO_STEPS}:
        return False
    return not review.plan.steps[0].startswith("pause: ")
