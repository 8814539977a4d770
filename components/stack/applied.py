"""Records which configuration a run has applied, so that `status` finds later edits."""

import pulumi

from etcd_cluster.components.stack.memory import Memory
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.environments.edits import APPLIED, configuration_record


def applied_output(
    spec: ClusterSpec, memory: Memory, is_applied: pulumi.Output[bool]
) -> dict[str, pulumi.Output[str]]:
    """The output of the component; none if its keys are arguments, which no command can read."""
    if spec.from_arguments or spec.by_name:
        return {}
    record, previous = configuration_record(spec), memory.last.applied_configuration
    return {
        APPLIED: pulumi.Output.secret(is_applied.apply(lambda yes: record if yes else previous))
    }
