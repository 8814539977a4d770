"""The checks of VMs and hosts that come before `pulumi destroy` deletes anything.

Pulumi forgets each of its steps that has succeeded. So every step before the first deletion runs
these checks: after a refusal in a later one, the next destroy would take no final backup.
"""

import asyncio
from collections.abc import Collection, Mapping
from contextlib import suppress

from etcd_cluster.advice import fixes
from etcd_cluster.advice.actions import AGAIN, REFRESH, UNPROTECT, UP, Again, Pulumi
from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.common.invocation import typed_command
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.config.values import UNSET
from etcd_cluster.environments.edits import recorded_values
from etcd_cluster.hypervisors.live import LiveVm, read_vms
from etcd_cluster.hypervisors.virsh import connection_error, connection_problem
from etcd_cluster.stack import export
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.stack.deletions import DELETE_VOLUMES, read_declared_cluster, read_public_keys
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.roster import read_existing_hosts
from etcd_cluster.stack.vms import data_volumes, recorded_domains
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import (
    HYPERVISOR,
    VACATE,
    Resources,
    has_begun_unprotected,
    of_type,
)

WITH_PROGRAM = Again(add=("--run-program",))  # a plain destroy does not read its arguments


def read_state(stack: str) -> Resources:
    """Return the stack's resources. They lack their secrets if the passphrase was typed."""
    with suppress(OperationError):
        return export.read_resources(stack)
    return export.read_resources(stack, secrets=False)


async def check_stack(desired: Desired) -> None:
    """Run `check_cluster` for `desired`. Raise OperationError if the state cannot be read."""
    resources = await asyncio.to_thread(read_state, desired.stack)
    await check_cluster(desired.stack, export.own_cluster(desired, resources), desired.names)


async def check_cluster(stack: str, cluster: RecordedCluster, known: Collection[str] = ()) -> None:
    """Raise RefusalError if the cluster's VMs must not be deleted, or a machine denies access.

    `known` are the members in the caller's input, whose SSH access it checks itself.
    """
    if of_type(cluster.resources, HYPERVISOR):
        _refuse_protected_volumes(cluster)
        _refuse_protected_again(stack, cluster)
    await _require_hypervisors(cluster)
    await _require_vms(cluster)
    await _require_logins(cluster, known)


def _refuse_protected_volumes(cluster: RecordedCluster) -> None:
    """Raise RefusalError if Pulumi would delete the VMs, and then fail at a protected volume.

    A killed run can have protected the volumes, but not the resource that is deleted first.
    """
    volumes = data_volumes(cluster.resources, cluster.name).values()
    if urns := [volume.urn for volume in volumes if volume.protect]:
        unprotect = [Pulumi(arguments=("state", "unprotect", urn)) for urn in urns]
        raise RefusalError(
            f"the data volumes of {cluster.name} are protected.",
            fixes.fix_option(*unprotect, AGAIN, when="you want to delete them", loses_data=True),
        )


def _refuse_protected_again(stack: str, cluster: RecordedCluster) -> None:
    """Raise RefusalError unless the user has given up the protection of the data volumes."""
    applied = recorded_values(cluster.last_run) or {}
    was_protected = applied.get(("machine", "protect_data"), UNSET).text == "true"
    if was_protected and not has_begun_unprotected(cluster.resources, cluster.name):
        return  # Pulumi has protected the volumes, so the user has run `pulumi state unprotect`
    if DELETE_VOLUMES.is_given(cluster.name):
        return
    is_protected = _protects_data_today(stack, cluster)
    if is_protected is None:
        raise _unknown_protection_refusal(cluster)
    if is_protected:
        again = WITH_PROGRAM if cluster.is_in_program else AGAIN
        raise RefusalError(
            f"the configuration protects the data volumes of {cluster.name}.",
            fixes.fix_option(UP, when="you want to keep the cluster"),
            fixes.fix_option(UNPROTECT, again, when="you want to delete its data", loses_data=True),
        )


def _protects_data_today(stack: str, cluster: RecordedCluster) -> bool | None:
    """Return today's `machine.protect_data`, or None if this run cannot read it."""
    if declared := read_declared_cluster(stack, cluster.name):
        return declared.protects_data
    if cluster.is_in_program:  # in `pulumi up`, the user has removed the cluster from the program
        return False if current_run().subcommand == "up" else None
    keys = read_public_keys(stack, cluster.name)
    machine = keys.get("machine")
    is_off = isinstance(machine, Mapping) and machine.get("protect_data") is False
    return not is_off if keys else None


def _unknown_protection_refusal(cluster: RecordedCluster) -> RefusalError:
    problem = (
        f"the data volumes of {cluster.name} are not deleted, because this run has not read "
        "whether `machine.protect_data` is still false."
    )
    options = []
    when = "you want to delete them"
    if cluster.is_in_program:
        options.append(fixes.fix_option(UNPROTECT, WITH_PROGRAM, when=when, loses_data=True))
        when = "the program fails, or no longer has this cluster"
    confirm = DELETE_VOLUMES.action(cluster.name)
    options.append(fixes.fix_option(confirm, AGAIN, when=when, loses_data=True))
    return RefusalError(problem, *options)


async def _require_logins(cluster: RecordedCluster, known: Collection[str]) -> None:
    """Raise RefusalError if a host denies the SSH access that `vacate` needs.

    After a failed run, the state can have hosts that no step of the destroy has in its input.
    """
    recorded = {resource.name for resource in cluster.resources if resource.is_vacate}
    if recorded <= {f"{cluster.name}-{name}{VACATE}" for name in known}:
        return
    # Only after `pre-destroy` has checked the SSH library.
    from etcd_cluster.workflows.destroy.check_logins import connect_and_check_logins  # noqa: PLC0415

    if desired := await asyncio.to_thread(read_existing_hosts, cluster):
        await connect_and_check_logins(desired)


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
            problem = f"not checked whether the hypervisor {name} answers: {error}"
            fix = f"If a VM cannot be deleted, fix this, then run {typed_command()} again"
            warn(paragraphs([problem, fix]))
    if problems:
        end = f"Then run {typed_command()} again. Nothing was deleted."
        raise RefusalError("\n".join([*problems, end]))


async def _require_vms(cluster: RecordedCluster) -> None:
    """Raise RefusalError if a VM in the state is gone, because the provider fails to delete it."""
    existing = [one for one in cluster.resources if not one.pendingReplacement]
    domains = [one for one in recorded_domains(existing, cluster.name).values() if one.uuid]
    vms = await read_vms(domains)
    if gone := [name for name, vm in vms.items() if isinstance(vm, LiveVm) and vm.current is None]:
        raise RefusalError(
            f"the state has the VM of {', '.join(gone)}, but libvirt does not.",
            fixes.fix_option(REFRESH, AGAIN),
        )
