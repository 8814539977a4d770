"""Creates the command that bootstraps a new cluster: it starts etcd on all members at once.

Only a cluster with client hosts needs this resource. Otherwise the first run of the `rollout`
command (rollout.py) performs the bootstrap. Both run `converge`, which plans the steps.
"""

from collections.abc import Sequence
from dataclasses import replace

import pulumi

from etcd_cluster.components.bridge.local_commands import (
    local_command,
    required_stdout,
    subcommand_line,
)
from etcd_cluster.components.bridge.operation_input import DesiredInput
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.recorded import BOOTSTRAP, RolloutOutput


def needs_bootstrap_resource(spec: ClusterSpec, state: RecordedState) -> bool:
    """Return whether a separate Pulumi resource, rather than the rollout, starts the new cluster.

    Normally the first rollout starts the cluster and records its ID. If the rollout also writes to
    client hosts, it can fail there, and the ID must be recorded before that. A stack that already
    has the separate resource keeps it.
    """
    if state.is_bootstrapped:
        return bool(state.command(BOOTSTRAP).stdout)
    return bool(spec.clients_with_hosts) and not spec.adopt


def create_bootstrap(
    desired: DesiredInput, parent: Component, *, after: Sequence[pulumi.Resource]
) -> pulumi.Output[str]:
    """Create the bootstrap command, and return the ID of the new cluster.

    The stack then keeps the ID even if the rollout later fails on a client host.
    """
    bootstrap = local_command(
        f"{desired.cluster}{BOOTSTRAP}",
        stdin=replace(desired, declared=None, users=None).as_stdin(),
        create=subcommand_line("converge", "--bootstrap"),
        # An update would lose its output.
        opts=parent.child(depends_on=after, ignore_changes=["stdin", "create", "interpreter"]),
    )
    output = required_stdout(bootstrap, "the bootstrap").apply(RolloutOutput.parse)
    return output.apply(lambda result: result.cluster_id)
