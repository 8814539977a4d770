"""Reads the history of a stack for the gate, for `compare` and for `promote`."""

from datetime import UTC, datetime

from etcd_cluster.config.stack_names import is_outputs_file
from etcd_cluster.operations.environments.history import History
from etcd_cluster.operations.environments.history_gaps import completed_history, doubtful_keys
from etcd_cluster.operations.stack import export

OTHER_STACK_HELP = (
    "the other stack, or a .json file with its outputs (`pulumi stack output --json`)"
)


def whole_history(source: str, recorded: History) -> History:
    """The history that this stack has recorded, with what only its state shows.

    A file of outputs has no state. OperationError if the state is needed and cannot be read.
    """
    if is_outputs_file(source) or not doubtful_keys(recorded):
        return recorded
    state = export.export_stack(source, secrets=False)
    resources = state.get("deployment", {}).get("resources") or []
    return completed_history(recorded, resources, datetime.now(UTC))
