"""Compares the file of the stack with what its last run has recorded."""

from dataclasses import replace

from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.environments import history
from etcd_cluster.operations.environments.edits import unlike_record
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import current_config, export
from etcd_cluster.operations.stack.default_profile import default_profile
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.subject import is_in_program


def read_edits(stack: str, desired: Desired) -> tuple[str, ...]:
    """The keys whose edits wait for `pulumi up`; none if that cannot be found out."""
    if not stack or is_in_program(desired):
        return ()
    spec = current_config.read_spec(stack, desired.cluster)
    if spec is None:
        return ()
    try:
        cluster = export.read_cluster(stack, desired.cluster)
        recorded = export.require_desired(stack, cluster)
    except OperationError:
        return ()
    memory = cluster.memory
    spec = replace(spec, profile=spec.profile or default_profile(memory))
    return edited_keys(spec, memory.applied_configuration, recorded, memory.healthy_since or {})


def edited_keys(
    spec: ClusterSpec, record: str, desired: Desired, ran: history.History
) -> tuple[str, ...]:
    """The keys that differ from the last run that has ended, or from a later one. Pure."""
    return tuple(sorted(unlike_record(spec, record, ran) | _unlike_desired(spec, desired)))


def _unlike_desired(spec: ClusterSpec, desired: Desired) -> set[str]:
    """Every version has recorded these values, also in a run that has failed."""
    configured = {(member.name, member.address) for member in spec.etcd_members}
    recorded = {(member.name, member.address) for member in desired.members}
    keys = {f"members.{name}" for name, _ in configured ^ recorded}
    if all(member.revision.version != str(spec.version) for member in desired.members):
        keys.add("release")
    return keys
