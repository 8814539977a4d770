"""The hosts of members that have left the configuration.

`converge` stops etcd there before it removes the members.
"""

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.clusters import RecordedCluster
from etcd_cluster.operations.stack.logins import (
    read_current_spec,
    with_configured_login,
    with_recorded_login,
)
from etcd_cluster.operations.stack.previous_output import previous_value
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.operations.state.subject import is_in_program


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
    spec = read_current_spec(desired)
    if spec is None:
        return members
    return tuple(with_configured_login(member, spec) for member in members)


def read_other_members(desired: Desired) -> tuple[DesiredMember, ...]:
    """The recorded members that this desired state lacks; none if the stack cannot be read."""
    try:
        cluster = export.own_cluster(desired, export.export_stack(desired.stack))
        members = other_recorded_members(set(desired.names), cluster)
        return with_program_logins(desired, members, cluster)
    except OperationError:
        return ()


def with_program_logins(
    desired: Desired, members: tuple[DesiredMember, ...], cluster: RecordedCluster
) -> tuple[DesiredMember, ...]:
    """The members with the newest logins in the state, if a program describes their cluster."""
    if not is_in_program(desired):
        return members
    records = _members_on_existing_hosts(cluster)
    return tuple(with_recorded_login(member, records) for member in members)


def _members_on_existing_hosts(cluster: RecordedCluster) -> list[DesiredMember]:
    """Each with its login, the newest record last. A run records these before all else."""
    commands = [
        resource
        for resource in cluster.resources
        if export.EXISTING_HOST in resource["urn"] and resource["urn"].endswith(export.VACATE)
    ]
    commands.sort(key=export.modified_at)
    return [export.recorded_desired(command).members[0] for command in commands]


def other_recorded_members(names: set[str], cluster: RecordedCluster) -> tuple[DesiredMember, ...]:
    """The newest record of each member of the cluster without one of these names."""
    commands = export.desired_state_commands(cluster.resources)
    others = {}
    for command in sorted(commands, key=export.modified_at):
        for member in export.recorded_desired(command).members:
            if member.name not in names:
                others[member.name] = member
    return tuple(others.values())
