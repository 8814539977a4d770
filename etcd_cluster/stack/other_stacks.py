"""Reads a cluster's records from the backend, or from a file of `pulumi stack output --json`.

None of this needs the passphrase of the stack.
"""

import json
import shlex
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.decoding import read_user_text
from etcd_cluster.common.invocation import pulumi_line
from etcd_cluster.common.stack_names import is_outputs_file
from etcd_cluster.environments.history import OUTPUT
from etcd_cluster.stack import clusters, export
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.state.recorded import LastRun, Resources

NAMED_OUTPUT = f"{OUTPUT}_"  # followed by the cluster name, if a program has several clusters


def read_own_cluster(source: str, typed: str) -> RecordedCluster:
    """Return the cluster named `typed`, or the only cluster, in a stack or an outputs file."""
    if is_outputs_file(source):
        return clusters.named_cluster(source, _clusters_in_file(source), typed)
    return export.read_cluster(source, typed, secrets=False)


def read_counterpart(source: str, own: RecordedCluster) -> RecordedCluster:
    """Return the cluster to compare with `own`, from the stack or outputs file `source`."""
    if is_outputs_file(source):
        return clusters.counterpart(source, _clusters_in_file(source), own)
    return counterpart_among(source, export.read_resources(source, secrets=False), own)


def counterpart_among(source: str, resources: Resources, own: RecordedCluster) -> RecordedCluster:
    """Return the cluster to compare with `own`, from the resources of another stack, `source`."""
    candidates = clusters.recorded_clusters(resources) or {"": clusters.no_cluster(resources)}
    return clusters.counterpart(source, candidates, own)


def _clusters_in_file(name: str) -> dict[str, RecordedCluster]:
    """Return the clusters in a JSON file of stack outputs, by name.

    The cluster whose output name has no cluster suffix is returned under "".
    """
    outputs = _read_outputs_file(name)
    found = {}
    for key, history in outputs.items():
        if key.startswith(NAMED_OUTPUT):
            cluster = key.removeprefix(NAMED_OUTPUT)
            last_run = LastRun(healthy_since=history)
            found[cluster] = RecordedCluster(
                name=cluster, last_run=last_run, is_stack_cluster=False
            )
    if OUTPUT in outputs or not found:
        found[""] = RecordedCluster(name="", last_run=LastRun.parse(outputs))
    return found


def _read_outputs_file(name: str) -> Mapping[str, Any]:
    try:
        content = json.loads(read_user_text(Path(name)))
    except OSError as error:
        raise OperationError(f"{name} cannot be read: {error.strerror}") from None
    except ValueError:
        content = None
    if not isinstance(content, dict):
        raise OperationError(
            f"{name} does not have the outputs of a stack as JSON.\n"
            "To write it, run on a machine that can reach the stack:\n"
            f"  {pulumi_line('stack', 'output', '--json', stack='ITS_STACK')} > "
            f"{shlex.quote(name)}\n"
        )
    return content
