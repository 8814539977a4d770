"""The hosts of members that have left the configuration.

`converge` stops etcd there before it removes the members.
"""

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.clusters import RecordedCluster
from etcd_cluster.operations.stack.logins import with_configured_login
from etcd_cluster.operations.stack.previous_output import previous_value
from etcd_cluster.operations.state.desired import Desired, DesiredMember


def former_members(desired: Desired) -> tuple[DesiredMember, ...]:
    """The former members, with their current logins; none if the stack cannot be read.

    Reads the stack only if a member may have left since the last run.
    """
    if not desired.known_cluster:
        return ()
    names = {member.name for member in desired.members}
    previous_names = previous_value("members")
    if previous_names is not None and names.issuperset(previous_names):
        return ()
    members = read_other_members(desired)
    if not members:
        return ()
    # The schema of the configuration is slow to import.
    from etcd_cluster.operations.stack.current_config import read_spec  # noqa: PLC0415

    spec = read_spec(desired.stack, desired.cluster)
    if spec is None:
        return members
    return tuple(with_configured_login(member, spec) for member in members)


def read_other_members(desired: Desired) -> tuple[DesiredMember, ...]:
    """The recorded members that this desired state lacks; none if the stack cannot be read."""
    try:
        cluster = export.own_cluster(desired, export.export_stack(desired.stack))
        return other_recorded_members(set(desired.names), cluster)
    except OperationError:
        return ()


def other_recorded_members(names: set[str], cluster: RecordedCluster) -> tuple[DesiredMember, ...]:
    """The newest record of each member of the cluster without one of these names."""
    commands = export.desired_state_commands(cluster.resources)
    others = {}
    for command in sorted(commands, key=export.modified_at):
        for member in export.recorded_desired(command).members:
            if member.name not in names:
                others[member.name] = member
    return tuple(others.values())
