"""Reads the history of a stack for the promotion gate, `compare` and `promote`."""

from datetime import UTC, datetime

from etcd_cluster.common.stack_names import is_outputs_file
from etcd_cluster.environments.history import History, history_from_outputs
from etcd_cluster.environments.history_gaps import completed_history, doubtful_keys
from etcd_cluster.stack import export
from etcd_cluster.stack.clusters import RecordedCluster, choose_cluster, find_cluster

OTHER_STACK_HELP = (
    "the other stack, or a .json file with its outputs (`pulumi stack output --json`)"
)


def whole_history(source: str, cluster: str, recorded: History) -> History:
    """Return the history of which settings and versions the cluster has run, and since when.

    Complete `recorded` from the state of the stack `source` where necessary, unless `source` is an
    outputs file. Raise OperationError if the state is needed but unreadable.
    """
    if is_outputs_file(source) or not doubtful_keys(recorded):
        return recorded
    resources = export.read_resources(source, secrets=False)
    own = find_cluster(resources, cluster) if cluster else choose_cluster(source, resources, "")
    return completed_history(recorded, own.resources, datetime.now(UTC))


def required_history(source: str, cluster: RecordedCluster) -> History:
    """Return since when the cluster has run each setting and version, or raise OperationError."""
    return whole_history(source, cluster.name, history_from_outputs(source, cluster.last_run))
