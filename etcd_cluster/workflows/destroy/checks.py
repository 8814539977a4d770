"""The checks of VMs that come before `pulumi destroy` deletes anything.

Pulumi forgets each of its steps that has succeeded. So every step before the first deletion runs
these checks: after a refusal in a later one, the next destroy would take no final backup.
"""

import asyncio
from collections.abc import Mapping
from contextlib import suppress

from etcd_cluster.advice import fixes
from etcd_cluster.advice.actions import AGAIN, UNPROTECT, UP
from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.config.values import UNSET
from etcd_cluster.environments.edits import recorded_values
from etcd_cluster.hypervisors.virsh import connection_error, connection_problem
from etcd_cluster.stack import export
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.stack.deletions import read_public_keys
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import HYPERVISOR, Resources, of_type


def read_state(stack: str) -> Resources:
    """Return the stack's resources. They lack their secrets if the passphrase was typed."""
    with suppress(OperationError):
        return export.read_resources(stack)
    return export.read_resources(stack, secrets=False)


async def check_stack(desired: Desired) -> None:
    """Run `check_cluster` for `desired`. If the state is unreadable, `pre-destroy` warns later."""
    try:
        resources = await asyncio.to_thread(read_state, desired.stack)
    except OperationError:
        return
    await check_cluster(desired.stack, export.own_cluster(desired, resources))


async def check_cluster(stack: str, cluster: RecordedCluster) -> None:
    """Raise RefusalError if the cluster's VMs must not, or cannot, be deleted."""
    if of_type(cluster.resources, HYPERVISOR) and not cluster.is_in_program:
        _refuse_protected_again(stack, cluster)
    await _require_hypervisors(cluster)


def _refuse_protected_again(stack: str, cluster: RecordedCluster) -> None:
    """Raise RefusalError if `machine.protect_data` was turned on after the last `pulumi up`."""
    applied = recorded_values(cluster.memory) or {}
    if applied.get(("machine", "protect_data"), UNSET).text == "true":
        return  # Pulumi has protected the volumes, so the user has run `pulumi state unprotect`
    keys = read_public_keys(stack, cluster.name)
    machine = keys.get("machine")
    if keys and not (isinstance(machine, Mapping) and machine.get("protect_data") is False):
        raise RefusalError(
            f"the configuration protects the data volumes of {cluster.name}.",
            fixes.fix_option(UP, when="you want to keep the cluster"),
            fixes.fix_option(UNPROTECT, AGAIN, when="you want to delete its data", loses_data=True),
        )


async def _require_hypervisors(cluster: RecordedCluster) -> None:
    """Raise RefusalError if a hypervisor that has volumes in the stack's state is unreachable.

    After `pulumi refresh`, the state has no volumes on a lost hypervisor, so it passes.
    """
    with_volumes = {one.parent for one in cluster.resources if one.type.startswith("libvirt:")}
    hypervisors = [one for one in of_type(cluster.resources, HYPERVISOR) if one.urn in with_volumes]
    uris = {one.name: str(one.outputs["uri"]) for one in hypervisors if "uri" in one.outputs}
    errors = await asyncio.gather(*map(connection_error, uris.values()))
    problems = []
    for (resource, uri), error in zip(uris.items(), errors, strict=True):
        name = resource.removeprefix(f"{cluster.name}-")
        if error and (problem := connection_problem(name, uri, error)):
            problems.append(problem)
        elif error:  # the provider needs no virsh, and may still connect
            warn_not_checked(f"the hypervisor {name} answers", str(error))
    if problems:
        end = f"Then run {quoted_pulumi('destroy')} again. Nothing was deleted."
        raise RefusalError("\n".join([*problems, end]))


def warn_not_checked(question: str, reason: str) -> None:
    """Warn that a check of the hypervisors could not run."""
    fix = (
        "If a VM cannot be deleted, make its hypervisor reachable, "
        f"then run {quoted_pulumi('destroy')} again"
    )
    warn(paragraphs([f"not checked whether {question}: {reason}", fix]))
