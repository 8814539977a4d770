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
from etcd_cluster.config.late import LateValue
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import BOOTSTRAP, ROLLOUT, RolloutOutput


def needs_bootstrap_resource(spec: ClusterSpec, state: RecordedState) -> bool:
    """Return whether a separate Pulumi resource, rather than the rollout, starts the new cluster.

    Normally the first rollout starts the cluster and records its ID. If the rollout also writes to
    client hosts, it can fail there, and the ID must be recorded before that. A stack that already
    has the separate resource keeps it, unless that would keep a former SSH key in the state.
    """
    if not state.is_bootstrapped:
        return bool(spec.clients_with_hosts) and not spec.adopt
    bootstrap = state.command(BOOTSTRAP)
    if bootstrap.stdout and state.command(ROLLOUT).stdout:
        return not _has_former_key(Desired.model_validate_json(bootstrap.stdin), spec)
    return bool(bootstrap.stdout)


def _has_former_key(recorded: Desired, spec: ClusterSpec) -> bool:
    """Return whether `recorded` contains an SSH key that the configuration no longer has."""
    for member in recorded.members:
        hops = member.host.with_jump_hosts
        for hop in hops[1:] if member.data_volume else hops:  # Pulumi creates the key for a VM
            key: object = spec.configuration.ssh.key_of(hop.key_name)
            if hop.private_key not in (None, key) and not isinstance(key, LateValue):
                return True
    return False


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
