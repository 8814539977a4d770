"""Refuses runs that would delete a protected data volume, before any resource changes.

Pulumi's own refusal comes when it reaches the volume. Without a preview, the member has left and
its VM is deleted by then.
"""

import asyncio
from collections.abc import Collection, Mapping

from etcd_cluster.advice.actions import UNPROTECT, UP, Pulumi, RevertKeys, SetKey
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.components.engine import messages, stack_state
from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm, recorded_prefix
from etcd_cluster.components.stack.applied import plain_changes
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.stack import export
from etcd_cluster.stack.vms import data_volumes
from etcd_cluster.state.recorded import has_begun_unprotected

PROTECT = SetKey(key=UNPROTECT.key, value="true")


async def refuse_protected_volumes(spec: ClusterSpec, state: RecordedState) -> None:
    """Raise RunError if this run removes or replaces a data volume that Pulumi will not delete."""
    prefix = recorded_prefix(state)
    deleted = {
        volume.urn: name
        for name, volume in data_volumes(state.resources, state.cluster).items()
        # Volumes of other clusters in this stack can have a similar resource name.
        if volume.outputs.get("name") == f"{prefix}-{name}-data" and _is_deleted(name, spec, state)
    }
    if not deleted:
        return
    was_off = plain_changes(spec, state).previous_text(*UNPROTECT.key) == UNPROTECT.value
    was_off = was_off or has_begun_unprotected(state.resources, state.cluster)
    is_new = spec.machine.protect_data and was_off
    if refusal := refuse_deletion(deleted, await _protected_urns(deleted), is_newly_set=is_new):
        raise messages.RefusedRunError(refusal)


def refuse_deletion(
    deleted: Mapping[str, str], protected: Collection[str], *, is_newly_set: bool
) -> Refusal | None:
    """Return a refusal if one of the `deleted` volumes (members, by URN) is or will be protected.

    `is_newly_set` means that `machine.protect_data` is true again, which Pulumi has not recorded.
    Otherwise, a volume that is not in `protected` has lost that by the user's own command.
    """
    kept = deleted.keys() if is_newly_set else protected
    if not kept:
        return None
    unprotect = [Pulumi(arguments=("state", "unprotect", urn)) for urn in protected]
    delete = [UNPROTECT, UP, PROTECT, UP] if is_newly_set else [UP]
    names = ", ".join(sorted(deleted[urn] for urn in kept))
    return Refusal(
        problem=f"this run would delete the protected data volume of {names}",
        fix=(
            fix_option(RevertKeys(), UP),
            fix_option(*unprotect, *delete, when="you want to delete that data"),
        ),
    )


async def _protected_urns(urns: Collection[str]) -> list[str]:
    """Return those of `urns` that are protected. The engine does not tell, but an export does."""
    stack = stack_state.own_name()
    try:
        exported = await asyncio.to_thread(export.read_resources, stack, secrets=False)
    except OperationError as error:
        raise messages.RefusedRunError(error) from None
    return [resource.urn for resource in exported if resource.protect and resource.urn in urns]


def _is_deleted(member: str, spec: ClusterSpec, state: RecordedState) -> bool:
    """Return whether the volume is deleted in a way that its protection would block.

    Pulumi allows a replacement in the run that turns `protect` off, but not a removal.
    """
    if member not in spec.vm_members:
        return True
    return spec.machine.protect_data and RecordedVm(member, spec, state).work.data_volume
