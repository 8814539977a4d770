"""Reads the desired state and the cluster ID from `pulumi stack export`."""

import json
import re
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any

from pydantic import ValidationError

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.errors import InvalidInputError, OperationError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.stack import clusters, version
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.stack.pulumi_cli import READ_STATE, run_pulumi, set_deadline
from etcd_cluster.stack.run_notes import read_run_note
from etcd_cluster.stack.unreadable import unreadable_error
from etcd_cluster.stack.vms import same_users_topic, with_recorded_users
from etcd_cluster.state.desired import Desired, DesiredMember, LastRunFacts
from etcd_cluster.state.destroy import destroy_refusal
from etcd_cluster.state.recorded import (
    CLIENT_CERTIFICATE,
    MEMBERSHIP,
    ROLLOUT,
    LastRun,
    RecordedResource,
    Resources,
    RolloutOutput,
    exported_resources,
    rollout_output,
    stack_outputs,
)


def read_desired(stack: str, cluster: str = "") -> Desired:
    """Return the newest desired state in the Pulumi stack, or raise OperationError if none.

    `cluster` can be omitted if the stack has only one cluster.
    """
    return require_desired(stack, read_cluster(stack, cluster))


def read_cluster(stack: str, typed: str, *, secrets: bool = True) -> RecordedCluster:
    """Read the cluster `typed` from the stack's state, or its only cluster if `typed` is empty.

    Return a placeholder if it has none. Raise OperationError for an unknown or ambiguous choice.
    """
    resources = read_resources(stack, secrets=secrets)
    return _unless_later_version(stack, clusters.choose_cluster(stack, resources, typed))


def read_cluster_id(desired: Desired) -> str:
    """Return the cluster ID recorded in the stack, or "" before the bootstrap."""
    return own_cluster(desired, read_resources(desired.stack, secrets=False)).cluster_id


def own_cluster(desired: Desired, resources: Resources) -> RecordedCluster:
    """Return the cluster of `desired` among the stack's `resources`, or an empty one if absent."""
    cluster = clusters.find_cluster(resources, desired.cluster)
    return _unless_later_version(desired.stack, cluster)


def _unless_later_version(stack: str, cluster: RecordedCluster) -> RecordedCluster:
    if refusal := version.version_refusal(stack, cluster.last_run.etcd_cluster_version):
        raise refusal
    return cluster


def read_resources(stack: str, *, secrets: bool = True) -> Resources:
    """Return the stack's resources. Raise OperationError if unreadable or from a newer version.

    No passphrase is needed if `secrets` is false.
    """
    resources = exported_resources(export_stack(stack, secrets=secrets))
    recorded_by = LastRun.parse(stack_outputs(resources)).etcd_cluster_version
    if refusal := version.version_refusal(stack, recorded_by):
        raise refusal
    return resources


def read_vm_users(desired: Desired) -> Desired:
    """Return `desired` with the SSH users that its VMs have now, if the state can be read."""
    has_vms = any(member.data_volume for member in desired.members)
    if has_vms and not read_run_note(same_users_topic(desired.stack, desired.cluster)):
        with suppress(OperationError):
            return with_recorded_users(desired, read_resources(desired.stack))
    return desired


def export_stack(stack: str, *, secrets: bool) -> dict[str, Any]:
    """Return the parsed output of `pulumi stack export`, or raise OperationError."""
    arguments = READ_STATE if secrets else ("stack", "export")
    process = run_pulumi(*arguments, stack=stack)
    if process.returncode != 0:
        raise unreadable_error(f"the stack {stack}", process.stderr.strip() or process.stdout)
    exported: dict[str, Any] = json.loads(process.stdout)
    return exported


def require_desired(stack: str, cluster: RecordedCluster) -> Desired:
    """Return the cluster's newest recorded desired state. Raise OperationError if it has none."""
    desired = newest_desired(cluster)
    if desired is None and cluster.destroy_stage:
        raise destroy_refusal(cluster.name, cluster.destroy_stage)
    if desired is None:
        name = f" {cluster.name}" if cluster.has_neighbours else ""
        raise OperationError(f"the stack {stack} has no cluster{name} yet.", fix_option(UP))
    return desired


def newest_desired(cluster: RecordedCluster) -> Desired | None:
    """Return the newest recorded desired state, or None if no run has recorded one yet.

    Also limit later calls of Pulumi to its `limits.step`.
    """
    resources = cluster.resources
    commands = desired_state_commands(resources)
    if not commands:
        return None
    # After a run that was interrupted or failed, only some of them have the newest desired state.
    newest = max(commands, key=lambda command: command.modified)
    desired = with_recorded_users(recorded_desired(newest), resources)
    certificates = [resource for resource in resources if CLIENT_CERTIFICATE in resource.urn]
    rollout = replace(rollout_output(resources, cluster.name), cluster_id=cluster.cluster_id)
    removed = cluster.last_run.removed_clients.keys() - cluster.last_run.client_copies
    last_run = LastRunFacts(
        clients=_client_expiries(desired.cluster, certificates),
        removed_clients=tuple(sorted(removed)),
        client_copies=_copy_expiries(cluster.last_run),
        renew_clients=_renewal_window(certificates),
        renew_authorities=timedelta(days=cluster.last_run.authority_renew_days),
        risks=tuple(cluster.last_run.risks),
        destroy=cluster.destroy_stage,
        has_backups=cluster.last_run.has_last_backup,
        setup_digest=cluster.last_run.setup_digest,
    )
    set_deadline(desired.limits.step)
    return with_records(desired, rollout, cluster=cluster, last_run=last_run)


def with_records(
    desired: Desired,
    rollout: RolloutOutput,
    *,
    cluster: RecordedCluster | None,
    last_run: LastRunFacts | None,
) -> Desired:
    """Return `desired`, the input of a command, completed with what earlier runs recorded.

    Pass None for `cluster` or `last_run` if it was not read from the stack. They have no defaults,
    so that a caller cannot forget them.
    """
    return copy_with(
        desired,
        known_cluster=rollout.cluster_id,
        was_applied=bool(rollout.members),
        were_waiting=tuple(rollout.waiting or ()),
        delivered=rollout.client_hosts,
        departed=departed_members(desired, cluster) if cluster else desired.departed,
        last_run=last_run,
    )


def departed_members(desired: Desired, cluster: RecordedCluster) -> tuple[DesiredMember, ...]:
    """Return the members that earlier runs recorded in the stack, but `desired` no longer has."""
    # A record with the address of a member is that member under a previous name.
    addresses = {member.address for member in desired.members}
    departed = {}
    for command in desired_state_commands(cluster.resources):
        for member in recorded_desired(command).members:
            if member.name not in desired.names and member.address not in addresses:
                departed[member.name] = member
    return tuple(departed.values())


def desired_state_commands(resources: Resources) -> Resources:
    """Return the command resources whose input is the whole desired state, newest last."""
    commands = [resource for resource in resources if resource.is_command(ROLLOUT, MEMBERSHIP)]
    return sorted(commands, key=lambda command: command.modified)


def recorded_desired(command: RecordedResource) -> Desired:
    """Return the desired state that a Pulumi command resource received in its last run."""
    return with_stack_of(parse_desired(command.stdin), command.urn)


def with_stack_of(desired: Desired, urn: str) -> Desired:
    """Return `desired` with the stack name from `urn`. `pulumi stack rename` updates only URNs."""
    organization, is_full_name, _ = desired.stack.partition("/")
    names = re.match(r"urn:pulumi:(?P<stack>.+?)::(?P<project>.+?)::", urn)
    if not is_full_name or not names:
        return desired
    stack = f"{organization}/{names['project']}/{names['stack']}"
    return copy_with(desired, stack=stack)


def _copy_expiries(last_run: LastRun) -> dict[str, datetime]:
    """Return, for each client, the earliest expiry of its certificates that may still be in use."""
    expiries = {}
    for client, ends in last_run.client_copies.items():
        expiries[client] = min(map(datetime.fromisoformat, ends.values()))
    return expiries


def _renewal_window(certificates: Resources) -> timedelta:
    """Return how long before expiry `pulumi up` renews all of these certificates."""
    hours = [certificate.inputs.get("earlyRenewalHours", 0) for certificate in certificates]
    return timedelta(hours=min(hours, default=0))


def _client_expiries(cluster: str, certificates: Resources) -> dict[str, datetime]:
    """Return the expiry time of each client's certificate."""
    expiries = {}
    for certificate in certificates:
        if certificate.delete:
            continue
        client = certificate.name.removeprefix(f"{cluster}-client-").removesuffix("-certificate")
        expiries[client] = datetime.fromisoformat(str(certificate.outputs.get("validityEndTime")))
    return expiries


def parse_desired(desired_json: str) -> Desired:
    """Parse a desired state from JSON, or raise InvalidInputError.

    The error message contains no values, because some of them are private keys.
    """
    if not desired_json.strip():
        raise InvalidInputError(
            "name the stack with --stack NAME. The selected stack is used only in a terminal"
        )
    try:
        return Desired.model_validate_json(desired_json)
    except ValidationError as error:
        faults = []
        for detail in error.errors(include_input=False):
            key = ".".join(map(str, detail["loc"]))
            faults.append(f"{key}: {detail['msg']}" if key else detail["msg"])
        raise InvalidInputError(f"the desired state is not valid: {'; '.join(faults)}") from None
