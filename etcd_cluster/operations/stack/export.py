"""Reads the desired state and the cluster ID from `pulumi stack export`."""

import json
import re
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any

from pydantic import ValidationError

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.operations.errors import InvalidInputError, OperationError
from etcd_cluster.operations.stack import clusters, version
from etcd_cluster.operations.stack.clusters import RecordedCluster, Resource
from etcd_cluster.operations.stack.pulumi_cli import run_pulumi
from etcd_cluster.operations.state.client_copies import COPIES_OUTPUT
from etcd_cluster.operations.state.client_hosts.hosts import DELIVERED
from etcd_cluster.operations.state.desired import Delivered, Desired, DesiredMember
from etcd_cluster.operations.state.fixes import UP, way

COMPONENT = clusters.COMPONENT
LOCAL_COMMAND = "command:local:Command"
# Parts of URNs
ROOT = clusters.ROOT
COMMAND = clusters.COMMAND
EXISTING_HOST = "etcd:hosts:Existing$command:local:Command::"
CLIENT_CERTIFICATE = "etcd:pki:Pki$etcd:pki:Leaf$tls:index/locallySignedCert:LocallySignedCert::"
# The endings of the commands whose input is the whole desired state.
ROLLOUT = clusters.ROLLOUT
MEMBERSHIP = "-membership"
BOOTSTRAP = "-bootstrap"  # it keeps the input of its only run
VACATE = "-vacate"  # its input has one member, on an existing host


def read_desired(stack: str, cluster: str = "") -> Desired:
    """The desired state of the last run; OperationError if there is none.

    Without `cluster`, the stack must have only one.
    """
    return require_desired(stack, read_cluster(stack, cluster))


def read_cluster(stack: str, typed: str, *, secrets: bool = True) -> RecordedCluster:
    """The cluster that a person has named, or the only one; OperationError if that is not clear."""
    resources = stack_resources(export_stack(stack, secrets=secrets))
    return _unless_later_version(stack, clusters.choose_cluster(stack, resources, typed))


def read_cluster_id(desired: Desired) -> str:
    """The ID that the stack has for this cluster; empty if no run has bootstrapped it."""
    return _cluster_id(own_cluster(desired, export_stack(desired.stack)).resources)


def own_cluster(desired: Desired, exported: dict[str, Any]) -> RecordedCluster:
    """What this export has of the cluster of this desired state, which may be nothing yet."""
    cluster = clusters.find_cluster(stack_resources(exported), desired.cluster)
    return _unless_later_version(desired.stack, cluster)


def _unless_later_version(stack: str, cluster: RecordedCluster) -> RecordedCluster:
    if refusal := version.version_refusal(stack, cluster.memory):
        raise refusal
    return cluster


def export_stack(stack: str, *, secrets: bool = True) -> dict[str, Any]:
    """The output of `pulumi stack export`; OperationError if the stack cannot be read.

    Without `secrets`, it needs no passphrase.
    """
    options = ["--show-secrets"] if secrets else []
    process = run_pulumi("stack", "export", *options, stack=stack)
    if process.returncode != 0:
        reason = process.stderr.strip() or process.stdout.strip()
        raise OperationError(f"the stack {stack} cannot be read: {reason}")
    exported: dict[str, Any] = json.loads(process.stdout)
    if refusal := version.version_refusal(stack, stack_outputs(exported)):
        raise refusal
    return exported


def stack_resources(exported: dict[str, Any]) -> list[Resource]:
    """All resources in the state of the stack."""
    return exported.get("deployment", {}).get("resources") or []


def modified_at(resource: Resource) -> str:
    """When the resource was last changed, as text that sorts by time."""
    return str(resource.get("modified", ""))


def stack_outputs(exported: dict[str, Any]) -> dict[str, Any]:
    """The outputs of the stack itself."""
    for resource in stack_resources(exported):
        if ROOT in resource["urn"]:
            return resource.get("outputs") or {}
    return {}


def resource_ids(exported: dict[str, Any]) -> frozenset[str]:
    """The IDs of all resources in the state of the stack."""
    resources = stack_resources(exported)
    return frozenset(str(resource["id"]) for resource in resources if resource.get("id"))


def require_desired(stack: str, cluster: RecordedCluster) -> Desired:
    """The newest desired state of a cluster with secrets; OperationError if there is none."""
    desired = newest_desired(cluster)
    if desired is None:
        name = f" {cluster.name}" if cluster.has_neighbours else ""
        raise OperationError(f"the stack {stack} has no cluster{name} yet.", way(UP))
    return desired


def newest_desired(cluster: RecordedCluster) -> Desired | None:
    """The newest desired state; None if no run has reached the cluster yet."""
    resources = cluster.resources
    commands = desired_state_commands(resources)
    if not commands:
        return None
    # After a run that was interrupted or failed, only some of them have the newest desired state.
    desired = recorded_desired(max(commands, key=modified_at))
    certificates = [resource for resource in resources if CLIENT_CERTIFICATE in resource["urn"]]
    return copy_with(
        desired,
        known_cluster=_cluster_id(resources),
        departed=departed_members(desired, cluster),
        delivered=parse_delivered(_command_output(resources, ROLLOUT).get(DELIVERED)),
        clients=_client_expiries(desired.cluster, certificates),
        client_copies=_copy_expiries(cluster.memory),
        renew_clients=_renewal_window(certificates),
    )


def departed_members(desired: Desired, cluster: RecordedCluster) -> tuple[DesiredMember, ...]:
    """The newest record of each member of the cluster that this desired state lacks."""
    # A record with the address of a member is that member under a previous name.
    addresses = {member.address for member in desired.members}
    departed = {}
    for command in sorted(desired_state_commands(cluster.resources), key=modified_at):
        for member in recorded_desired(command).members:
            if member.name not in desired.names and member.address not in addresses:
                departed[member.name] = member
    return tuple(departed.values())


def desired_state_commands(resources: Sequence[Resource]) -> list[Resource]:
    """The commands whose input is the whole desired state."""
    return [resource for resource in resources if _is_command(resource, ROLLOUT, MEMBERSHIP)]


def recorded_desired(command: Resource) -> Desired:
    """The desired state that this command last ran with."""
    return with_stack_of(parse_desired(_plain_text(command["inputs"]["stdin"])), command["urn"])


def with_stack_of(desired: Desired, urn: str) -> Desired:
    """The desired state with the stack in this URN: `pulumi stack rename` changes only URNs."""
    organization, is_full_name, _ = desired.stack.partition("/")
    names = re.match(r"urn:pulumi:(?P<stack>.+?)::(?P<project>.+?)::", urn)
    if not is_full_name or not names:
        return desired
    stack = f"{organization}/{names['project']}/{names['stack']}"
    return copy_with(desired, stack=stack)


def _is_command(resource: Resource, *endings: str) -> bool:
    urn: str = resource["urn"]
    return COMMAND in urn and urn.endswith(endings)


def _copy_expiries(memory: Mapping[str, Any]) -> dict[str, datetime]:
    """When the first certificate of each client expires that may be in use."""
    expiries = {}
    for client, ends in memory.get(COPIES_OUTPUT, {}).items():
        expiries[client] = min(map(datetime.fromisoformat, ends.values()))
    return expiries


def _renewal_window(certificates: list[Resource]) -> timedelta:
    """The time before expiry in which `pulumi up` renews every one of these certificates."""
    hours = []
    for certificate in certificates:
        inputs = certificate.get("inputs") or {}
        hours.append(inputs.get("earlyRenewalHours", 0))
    return timedelta(hours=min(hours, default=0))


def _client_expiries(cluster: str, certificates: list[Resource]) -> dict[str, datetime]:
    """When the certificate of each client expires."""
    expiries = {}
    for certificate in certificates:
        if certificate.get("delete"):
            continue
        name = certificate["urn"].rpartition("::")[2]
        client = name.removeprefix(f"{cluster}-client-").removesuffix("-certificate")
        outputs = certificate.get("outputs") or {}
        expiries[client] = datetime.fromisoformat(str(outputs.get("validityEndTime")))
    return expiries


def parse_desired(desired_json: str) -> Desired:
    """The desired state in this JSON. InvalidInputError shows no value: some are private keys."""
    if not desired_json.strip():
        raise InvalidInputError(
            "there is no desired state on standard input: name the stack with --stack NAME"
        )
    try:
        return Desired.model_validate_json(desired_json)
    except ValidationError as error:
        faults = []
        for detail in error.errors(include_input=False):
            key = ".".join(map(str, detail["loc"]))
            faults.append(f"{key}: {detail['msg']}" if key else detail["msg"])
        raise InvalidInputError(f"the desired state is not valid: {'; '.join(faults)}") from None


def parse_delivered(printed: Mapping[str, object] | None) -> dict[str, Delivered]:
    """What a rollout has printed of the hosts of clients."""
    return {name: Delivered.model_validate(host) for name, host in (printed or {}).items()}


def _cluster_id(resources: Sequence[Resource]) -> str:
    """The ID that the rollout has printed, or else the bootstrap; empty if there is none."""
    output = _command_output(resources, ROLLOUT) or _command_output(resources, BOOTSTRAP)
    return str(output.get("cluster_id", ""))


def _command_output(resources: Sequence[Resource], ending: str) -> dict[str, Any]:
    commands = [resource for resource in resources if _is_command(resource, ending)]
    if not commands:
        return {}
    try:
        return dict(json.loads(_plain_text(commands[0]["outputs"]["stdout"])))
    except (ValueError, KeyError, TypeError):
        return {}


def _plain_text(value: object) -> str:
    """The text of a value. Pulumi writes a secret as JSON inside an object."""
    if isinstance(value, dict):
        return str(json.loads(value["plaintext"]))
    return str(value)
