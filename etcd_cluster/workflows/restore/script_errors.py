"""Adapts the fix for a script's error to a restore, which may run without quorum. Pure."""

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.errors import OperationError, ScriptError
from etcd_cluster.advice.faults import OTHER_SOURCE
from etcd_cluster.advice.fixes import Fix
from etcd_cluster.plan.restore.installation import upload_option


def with_fix(error: ScriptError, other_sources: Fix) -> OperationError:
    """Return the error with a fix that works in a restore, or unchanged if it has no fix."""
    if not error.fix:
        return error
    fix = [
        upload_option(*option.actions[:-1]) if option.actions[-1] == UP else option
        for option in (other_sources if error.fix == OTHER_SOURCE else error.fix)
    ]
    return OperationError(f"{error.name}: {error.stderr}", *fix)
