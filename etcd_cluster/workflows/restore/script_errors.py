"""Attaches fixes to the errors that the restore scripts report. Pure."""

from etcd_cluster.advice.errors import OperationError, ScriptError
from etcd_cluster.advice.faults import Fault
from etcd_cluster.advice.fixes import Fix
from etcd_cluster.plan.restore.installation import upload_option


def with_fix(error: ScriptError, other_sources: Fix) -> OperationError:
    """Return the script's error with restore-specific advice, or unchanged if there is none."""
    if error.fault is None:
        return error
    fix = _fix_in_restore(error.name, error.fault, other_sources)
    if fix is None:
        return error
    problem = error.fault.in_output(error.fault.problem, len(error.stderr))
    return OperationError(f"{error.name}: {problem}", *fix)


def _fix_in_restore(name: str, fault: Fault, other_sources: Fix) -> Fix | None:
    match fault.kind:
        case (
            "copy_failed"
            | "copy_out_of_memory"
            | "copy_too_slow"
            | "data_damaged"
            | "no_data"
            | "no_namespaces"
            | "snapshot_damaged"
        ):
            return other_sources
        case "not_installed" | "not_uploaded":
            return (upload_option(),)
    return fault.fix(name) or None
