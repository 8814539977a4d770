"""Builds the desired state of the cluster, which all checks and commands share."""

from collections.abc import Mapping
from dataclasses import dataclass, replace

import pulumi

from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.bridge.operation_input import (
    ClientHostsInput,
    DesiredInput,
    MemberInput,
    preflight_input,
)
from etcd_cluster.components.clients.accounts import Passwords, with_unused_password, with_users
from etcd_cluster.components.hosts.ssh import first_rebuild
from etcd_cluster.components.pki.rotation import completed_phase
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.authorities import Rotation, RotationPhases
from etcd_cluster.state.desired import WITH_FORMER


@dataclass(frozen=True, kw_only=True)
class ResourceValues:
    """The parts of the desired state that are outputs of resources."""

    common: DesiredInput  # with the token prefix
    members: Mapping[str, MemberInput]  # with their file sets
    passwords: Passwords
    client_ca_key: pulumi.Output[str]
    client_hosts: ClientHostsInput | None


def desired_input(
    spec: ClusterSpec, state: RecordedState, rotation: Rotation, values: ResourceValues
) -> DesiredInput:
    """Return the cluster's complete desired state: members, users, clients and CA rotation.

    Pass all of it only to the `join`, `leave` and rollout commands. Pulumi reruns a command when
    its input changes, and the `guard` commands, which wait for a replaced VM, must not run on every
    change.
    """
    members = [_with_adopted_files(values.members[name], rotation) for name in sorted(spec.members)]
    if not (spec.configuration.pause_after or rotation.revoked):  # keeps the recorded input
        members = [replace(member, trust=None) for member in members]
    is_rotating = rotation.phase != "done"
    phases = RotationPhases(completed=completed_phase(state.last), now=rotation)
    desired = replace(
        values.common,
        members=[_with_rebuild(_with_names(member, spec), spec, state) for member in members],
        client_networks=list(spec.networks.client),
        metrics_networks=list(spec.networks.metrics),
        open_firewall=spec.networks.opens_host or None,
        downgrade=spec.release.downgrade,
        pause_after=spec.configuration.pause_after,
        is_revoking=bool(spec.configuration.pause_after and phases.is_revoking) or None,
        restored_cluster=spec.restored_cluster or None,
        adopt=spec.adopt,
        preflight=preflight_input(spec),
        revokes_clients=rotation.revoked or None,
        renewal=copy_with(rotation, quiet=spec.limits.quiet) if is_rotating else None,
    )
    desired = with_users(desired, spec, values.passwords).with_client_hosts(values.client_hosts)
    return with_unused_password(desired, values.client_ca_key)


def _with_adopted_files(member: MemberInput, rotation: Rotation) -> MemberInput:
    """Return the member, marked to keep an adopted cluster's certificates while they are used."""
    if member.revision is None or not rotation.serves_adopted:
        return member
    credentials = pulumi.Output.concat(member.revision.credentials, WITH_FORMER)
    return replace(member, revision=replace(member.revision, credentials=credentials))


def _with_names(member: MemberInput, spec: ClusterSpec) -> MemberInput:
    return replace(
        member,
        names=spec.further_names(member.name) or None,
        endpoint_name=spec.members[member.name].endpoint_name,
    )


def _with_rebuild(member: MemberInput, spec: ClusterSpec, state: RecordedState) -> MemberInput:
    """Return the member with its `rebuild` counter, unless it is a VM, which Pulumi rebuilds."""
    if member.data_volume:
        return member
    return replace(
        member,
        rebuild=spec.members[member.name].rebuild or None,
        first_rebuild=first_rebuild(member.name, spec, state) or None,
    )
