"""Finds the stack of a recorded desired state, which `pulumi stack rename` does not update.

Pulumi does not tell a command its stack, and another stack can have the previous name by now.
"""

import json
from collections.abc import Iterator
from contextlib import suppress

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.stack import export
from etcd_cluster.stack.pulumi_cli import run_pulumi
from etcd_cluster.state.desired import Desired

# The characters of the operator key's fingerprint that tokens and names on a hypervisor have. They
# distinguish clusters with the same name.
STAMP_LENGTH = 8


def token_prefix(cluster: str, fingerprint: str) -> str:
    """Return the prefix of the cluster's etcd tokens: its name and part of a key fingerprint.

    The fingerprint is that of the operator key, so the prefix survives a stack rename.
    """
    digest = fingerprint.removeprefix("SHA256:").lower()
    stamp = "".join(filter(str.isalnum, digest))[:STAMP_LENGTH]
    return f"{cluster}-{stamp}"


def with_current_stack(desired: Desired) -> Desired:
    """Return `desired` with its stack's current name, or unchanged if the stack is not found."""
    if not desired.token_prefix:
        return desired
    for candidate in _candidates(desired.stack):
        with suppress(OperationError):
            if urn := _operator_key_urn(candidate, desired):
                return export.with_stack_of(desired, urn)
    return desired


def _candidates(recorded: str) -> Iterator[str]:
    """Yield the recorded stack name first, then all others, in case the stack was renamed."""
    yield recorded
    yield from read_stack_names()


def read_stack_names() -> list[str]:
    """Return the project's stack names, the selected one first, or [] if listing fails."""
    process = run_pulumi("stack", "ls", "--json")
    try:
        stacks = json.loads(process.stdout)
    except ValueError:
        return []
    return [stack["name"] for stack in sorted(stacks, key=lambda stack: not stack.get("current"))]


def _operator_key_urn(stack: str, desired: Desired) -> str:
    """Return the URN of the SSH key that `stack` generated for this cluster, or "" if absent.

    The key is a reliable way to recognize the stack even during `pulumi destroy`, because Pulumi
    deletes it only after all command resources.
    """
    for resource in export.read_resources(stack, secrets=False):
        fingerprint = resource.outputs.get("publicKeyFingerprintSha256")
        if token_prefix(desired.cluster, str(fingerprint)) == desired.token_prefix:
            return resource.urn
    return ""
