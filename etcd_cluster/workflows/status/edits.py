"""Finds pending edits, by comparing the stack's configuration with what its last run recorded."""

from dataclasses import dataclass

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.config.values import configured_values
from etcd_cluster.environments.edits import Edit, applied_values, find_edits, with_rollout_values
from etcd_cluster.stack import current_config, export
from etcd_cluster.stack.defaults import with_defaults
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import LastRun, RecordedInput
from etcd_cluster.state.subject import is_in_program

# These keys affect only how a run behaves, or where the same files come from.
WITHOUT_EFFECT = (
    *((key,) for key in ("promotion", "probe", "adopt", "adopt_without", "restored_cluster")),
    *((key,) for key in ("allow", "profile")),
    *(("release", key) for key in ("directory", "archive", "url", "delivery")),
)
NAMED_ENTRIES = ("members", "clients")


@dataclass(frozen=True, kw_only=True)
class WaitingEdits:
    """The configuration edits and errors that the next `pulumi up` will find."""

    keys: tuple[str, ...] = ()
    errors: str = ""
    not_checked: str = ""  # why the edits could not be checked

    @property
    def lines(self) -> list[str]:
        """The lines that report the pending edits at the end of `status` and `plan`."""
        if self.errors:
            return [self.errors, "'pulumi up' cannot start until the configuration is corrected."]
        if self.not_checked:
            return [f"pending edits were not checked, because {self.not_checked}"]
        if not self.keys:
            return []
        return [
            f"pending configuration edits: {', '.join(self.keys)}",
            f"{quoted_pulumi('preview')} shows their plan, and {quoted_pulumi('up')} applies them.",
        ]


def read_edits(stack: str, desired: Desired) -> WaitingEdits:
    """Return the configuration edits that `pulumi up` has not applied, or why they are unknown.

    The result is empty if `stack` is empty, or if the cluster is defined in program code.
    """
    if not stack or is_in_program(desired):
        return WaitingEdits()
    try:
        spec = current_config.read_valid_spec(stack, desired.cluster)
        if spec is None:
            return WaitingEdits()
        cluster = export.read_cluster(stack, desired.cluster)
        recorded = export.require_desired(stack, cluster)
    except InvalidConfigError as error:
        return WaitingEdits(errors=str(error))
    except OperationError as error:
        return WaitingEdits(not_checked=error.problem)
    spec = with_defaults(spec, cluster.last_run, cluster.resources)
    return WaitingEdits(keys=edited_keys(spec, cluster.last_run, recorded))


def edited_keys(spec: ClusterSpec, last: LastRun, desired: Desired) -> tuple[str, ...]:
    """Return the configuration keys that were edited since `pulumi up` applied them. Pure.

    Compare `spec` with the last finished run (`last`) and the last started one (`desired`).
    """
    now = configured_values(spec)
    rollout = RecordedInput.parse(desired.model_dump_json())
    edits = find_edits(applied_values(last, rollout, now), now)
    edits += find_edits(with_rollout_values(now, rollout), now)
    return tuple(sorted({_short_key(edit) for edit in edits if not edit.is_below(*WITHOUT_EFFECT)}))


def _short_key(edit: Edit) -> str:
    first = str(edit.place[0])
    if first in NAMED_ENTRIES:
        return f"{first}.{edit.place[1]}"
    return edit.key if first == "settings" else first
