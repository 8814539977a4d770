"""Builds the roster: every member in the stack, with its current SSH settings.

Pulumi runs a command with the values that it recorded earlier. Since then, members may have joined
or left, credentials may have changed, and a machine may have been deleted.
"""

from dataclasses import replace
from typing import TYPE_CHECKING

from pydantic import SecretStr

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.stack import export
from etcd_cluster.stack.client_hosts import (
    with_client_hosts_of,
    with_configured_clients,
    with_removed_client_hosts,
)
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.stack.deletions import is_cluster_kept
from etcd_cluster.stack.logins import read_current_spec, with_configured_logins, with_recorded_login
from etcd_cluster.stack.vms import DOMAIN
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.state.mixups import owner_of_key
from etcd_cluster.state.recorded import Resources, find_resource
from etcd_cluster.state.subject import is_in_program

if TYPE_CHECKING:
    from etcd_cluster.config.spec import ClusterSpec


def read_roster(desired: Desired, own: str = "") -> Desired:
    """Return `desired` updated from the stack's current state and configuration.

    `own` is the member that the calling command acts on, if any. It keeps the machine that
    `desired` has for it, so that a command meant for an old machine cannot change the machine's
    replacement.
    """
    roster, _ = read_member_roster(desired, own)
    return roster


def read_member_roster(recorded: Desired, own: str) -> tuple[Desired, MemberNotes]:
    """Return `recorded` updated from the stack's state and configuration, and notes on `own`.

    `own` is a member name, or "". The notes say, for example, whether its VM was deleted.
    """
    try:
        resources = export.read_resources(recorded.stack)
        desired = with_newest_state(recorded, own, resources)
        notes = MemberNotes(
            vm_deleted=bool(own) and is_vm_deleted(recorded.target(own), resources),
            has_domain=bool(find_resource(resources, DOMAIN, f"{desired.cluster}-{own}-domain").id),
            newcomers=tuple(name for name in desired.names if name not in recorded.names),
        )
    except OperationError as error:
        # For example, the passphrase was typed and is not in the environment.
        desired = recorded
        notes = MemberNotes(export_error=str(error))
    spec = read_current_spec(desired)
    if spec is None:
        return desired, notes
    returning = str(spec.version) if own in spec.members else ""
    return with_configuration(desired, own, spec), replace(
        notes, returning=returning, skipped_checks=spec.configuration.preflight.skip
    )


def with_newest_state(desired: Desired, own: str, resources: Resources) -> Desired:
    """Return `desired` with the members and client hosts that the stack's state now records."""
    cluster = export.own_cluster(desired, resources)
    if own:
        newest = export.newest_desired(cluster)
        # An interrupted destroy leaves the ID only in the component. So does a run whose program no
        # longer has the cluster, and `vacate` must not take that for a cluster that stays.
        if newest or is_cluster_kept(desired):
            desired = copy_with(desired, known_cluster=cluster.cluster_id or desired.known_cluster)
        if newest:
            desired = _with_members_of(newest, with_client_hosts_of(newest, desired), own)
    else:
        desired = with_removed_client_hosts(desired, cluster)
    members = _with_program_logins(desired, desired.members, cluster)
    departed = _with_program_logins(desired, export.departed_members(desired, cluster), cluster)
    return copy_with(desired, members=members, departed=departed)


def with_configuration(desired: Desired, own: str, spec: ClusterSpec) -> Desired:
    """Return `desired` with the SSH settings of the current configuration.

    Members in `desired.departed` that `spec` configures again are moved back to `members`, because
    a refused run may have recorded fewer members than the cluster has. The member `own` keeps its
    recorded host key.
    """
    recorded = (*desired.members, *desired.departed)
    everyone = with_configured_logins(recorded, spec, replaced=[own])
    owners = {one.name: owner_of_key(one.host.host_key, one, recorded) for one in everyone}
    names = {*desired.names, *spec.members}
    current = copy_with(
        desired,
        members=tuple(member for member in everyone if member.name in names),
        departed=tuple(member for member in everyone if member.name not in names),
        unconfigured=tuple(one.name for one in everyone if one.name not in spec.members),
        key_owners={name: owner for name, owner in owners.items() if owner},
        store_login=SecretStr(spec.backup.login_file if spec.backup else ""),
    )
    return with_configured_clients(current, spec, drops_hosts=bool(own))


def read_existing_hosts(cluster: RecordedCluster) -> Desired | None:
    """Return a desired state with every host that `vacate` will log in to, and its SSH settings.

    Return None if there is no such host, or if the state was read without its secrets.
    """
    commands = [resource for resource in cluster.resources if resource.is_vacate]
    if not commands or not all(command.stdin for command in commands):
        return None
    desired = export.recorded_desired(max(commands, key=lambda command: command.modified))
    members = _with_program_logins(desired, tuple(_members_on_existing_hosts(cluster)), cluster)
    if spec := read_current_spec(desired):
        names = [member.name for member in members]
        members = tuple(with_configured_logins(members, spec, replaced=names))
    return copy_with(desired, members=members)


def _with_members_of(newest: Desired, desired: Desired, own: str) -> Desired:
    members = {member.name: member for member in (*desired.members, *newest.members)}
    recorded, newer = desired.target(own), members[own]
    is_same_host = (newer.address, newer.host.host_key) == (
        recorded.address,
        recorded.host.host_key,
    )
    members[own] = copy_with(recorded, host=newer.host) if is_same_host else recorded
    # After a refused rename, a host has two names. A run would wait for its own lock on it.
    names = {member.address: member.name for member in (*members.values(), recorded)}
    members = {name: member for name, member in members.items() if name in names.values()}
    # `guard` and `shutdown` get no preflight.
    preflight = desired.preflight if desired.preflight.quota else newest.preflight
    return copy_with(
        desired,
        members=tuple(members.values()),
        preflight=preflight,
    )


def is_vm_deleted(member: DesiredMember, resources: Resources) -> bool:
    """Return whether the member had a VM that is no longer in the stack."""
    if not member.data_volume or not member.host_identity:
        return False
    ids = {resource.id for resource in resources if resource.id}
    return bool(ids) and member.host_identity not in ids


def _with_program_logins(
    desired: Desired, members: tuple[DesiredMember, ...], cluster: RecordedCluster
) -> tuple[DesiredMember, ...]:
    """Apply the newest recorded SSH settings, if the cluster is configured by program arguments."""
    if not is_in_program(desired):
        return members
    records = _members_on_existing_hosts(cluster)
    return tuple(with_recorded_login(member, records) for member in members)


def _members_on_existing_hosts(cluster: RecordedCluster) -> list[DesiredMember]:
    """Return the members that the stack records on existing hosts, most recently updated last."""
    commands = [resource for resource in cluster.resources if resource.is_vacate]
    commands.sort(key=lambda command: command.modified)
    return [export.recorded_desired(command).members[0] for command in commands]
