"""Reads the desired state and the cluster ID from `pulumi stack export`, for commands with --stack."""

import json
import subprocess
from datetime import datetime, timedelta
from typing import Any

from pydantic import ValidationError

from etcd_cluster.operations.errors import InvalidInputError, OperationError
from etcd_cluster.operations.stack import version
from etcd_cluster.operations.state.client_copies import COPIES_OUTPUT as COPIES
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import UP, way

ROOT = "::pulumi:pulumi:Stack::"  # in the URN of the stack itself
COMMAND = "etcd:cluster:Cluster$command:local:Command::"  # in the URN; users may have other local commands
CLIENT = "etcd:pki:Pki$etcd:pki:Leaf$tls:index/locallySignedCert:LocallySignedCert::"  # the certificate of a client
NO_PULUMI = "the stack {} cannot be read: the program pulumi is not on PATH. Install Pulumi, or correct PATH"
NOUNS = (
    "-rollout",
    "-membership",
)  # endings of the resources whose input is the whole desired state


def read_desired(stack: str) -> Desired:
    """The desired state of the last run of the stack; OperationError if there is none.

    Secrets are read from a pipe, so they are never in an argument, an environment variable or a file.
    """
    return require_desired(stack, export_stack(stack))


def read_cluster_id(stack: str) -> str:
    """The ID of the stack's cluster; empty if no run has bootstrapped one."""
    resources = export_stack(stack).get("deployment", {}).get("resources") or []
    rollouts = [one for one in resources if COMMAND in one["urn"] and one["urn"].endswith(NOUNS[0])]
    return next(map(_cluster_id, rollouts), "")


def export_stack(stack: str, *, secrets: bool = True) -> dict[str, Any]:
    """The output of `pulumi stack export --show-secrets`; OperationError if the stack cannot be read.

    Without `secrets`, it needs no passphrase.
    """
    argv = [
        "pulumi",
        "stack",
        "export",
        *(["--show-secrets"] if secrets else []),
        "--non-interactive",
        "--stack",
        stack,
    ]
    try:
        done = subprocess.run(argv, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    except FileNotFoundError:
        raise OperationError(NO_PULUMI.format(stack)) from None
    if done.returncode != 0:
        raise OperationError(
            f"the stack {stack} cannot be read: {done.stderr.strip() or done.stdout.strip()}"
        )
    printed: dict[str, Any] = json.loads(done.stdout)
    if refusal := version.version_refusal(stack, stack_outputs(printed)):
        raise refusal
    return printed


def stack_outputs(exported: dict[str, Any]) -> dict[str, Any]:
    """The outputs of the stack itself."""
    resources = exported.get("deployment", {}).get("resources") or []
    return next((one.get("outputs") or {} for one in resources if ROOT in one["urn"]), {})


def resource_ids(exported: dict[str, Any]) -> frozenset[str]:
    """The IDs of all resources in the state of the stack."""
    return frozenset(
        str(one["id"])
        for one in exported.get("deployment", {}).get("resources") or []
        if one.get("id")
    )


def require_desired(stack: str, exported: dict[str, Any]) -> Desired:
    """The newest desired state in this output of `pulumi stack export --show-secrets`; OperationError if none."""
    wanted = newest_desired(exported)
    if wanted is None:
        raise OperationError(f"the stack {stack} has no cluster yet.", way(UP))
    return wanted


def newest_desired(exported: dict[str, Any]) -> Desired | None:
    """The newest desired state in this output; None if no run has reached the cluster yet."""
    resources = exported.get("deployment", {}).get("resources") or []
    targets = [one for one in resources if COMMAND in one["urn"] and one["urn"].endswith(NOUNS)]
    if not targets:
        return None
    # After a run that was interrupted or failed, only some of them have the newest desired state.
    last = max(targets, key=lambda one: str(one.get("modified", "")))
    desired = parse_desired(_plain(last["inputs"]["stdin"]))
    cluster_ids = [_cluster_id(one) for one in targets if one["urn"].endswith(NOUNS[0])]
    known = {
        "known_cluster": next(iter(cluster_ids), ""),
        "clients": _clients(desired.cluster, resources),
    }
    return desired.model_copy(
        update=known | {"client_copies": _copies(exported), "renew_clients": _renew(resources)}
    )


def _copies(exported: dict[str, Any]) -> dict[str, datetime]:
    """When the first certificate of each client expires that may be in use."""
    known = stack_outputs(exported).get(COPIES, {})
    return {
        client: min(map(datetime.fromisoformat, ends.values())) for client, ends in known.items()
    }


def _renew(resources: list[dict[str, Any]]) -> timedelta:
    hours = [
        (one.get("inputs") or {}).get("earlyRenewalHours", 0)
        for one in resources
        if CLIENT in one["urn"]
    ]
    return timedelta(hours=min(hours, default=0))


def _clients(cluster: str, resources: list[dict[str, Any]]) -> dict[str, datetime]:
    """When the certificate of each client expires."""
    ends = {
        one["urn"].rpartition("::")[2]: str((one.get("outputs") or {}).get("validityEndTime"))
        for one in resources
        if CLIENT in one["urn"] and not one.get("delete")
    }
    return {
        name.removeprefix(f"{cluster}-client-").removesuffix(
            "-certificate"
        ): datetime.fromisoformat(end)
        for name, end in ends.items()
    }


def parse_desired(wanted: str) -> Desired:
    """The desired state in this JSON; InvalidInputError without any value, because some values are private keys."""
    if not wanted.strip():
        raise InvalidInputError(
            "there is no desired state on standard input: name the stack with --stack NAME"
        )
    try:
        return Desired.model_validate_json(wanted)
    except ValidationError as error:
        faults = [
            ": ".join(filter(None, [".".join(map(str, fault["loc"])), fault["msg"]]))
            for fault in error.errors(include_input=False)
        ]
        raise InvalidInputError(f"the desired state is not valid: {'; '.join(faults)}") from None


def _cluster_id(rollout: dict[str, Any]) -> str:
    try:
        return str(json.loads(_plain(rollout["outputs"]["stdout"]))["cluster_id"])
    except (ValueError, KeyError, TypeError):
        return ""


def _plain(value: Any) -> str:  # noqa: ANN401  Pulumi writes text, or a secret in an object
    return str(json.loads(value["plaintext"])) if isinstance(value, dict) else str(value)
