"""Finds the machines that a run replaces, and checks that their `guard` commands can work."""

import asyncio
import json

import pulumi

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.components.common.spec_with_outputs import AWAITED_ALONE, LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.stack_state import own_name
from etcd_cluster.components.hosts.ssh import machine_identity
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.late import is_new_machine
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack import export
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.vms import DOMAIN
from etcd_cluster.state.recorded import MEMBERSHIP

REPLACE_OPTIONS = {"--replace", "--target-replace"}


def guarded_machine(name: str, state: RecordedState) -> str:
    """Return the identity of the last machine that the member's guard has passed, or ""."""
    printed = state.command(f"-{name}-lifecycle-guard").stdout
    return str(json.loads(printed or "{}").get("host_identity", ""))


def urgent_vms(spec: ClusterSpec, state: RecordedState) -> tuple[str, ...]:
    """Return the members whose VMs may be broken, and are therefore replaced before the others.

    Such a VM has a new `rebuild` counter, or has not passed its guard, or `pulumi refresh` found it
    deleted or stopped. This stays true after an interrupted run, until the member is healthy.
    """

    def is_urgent(name: str, rebuild: int) -> bool:
        guarded = guarded_machine(name, state)
        domain = state.recorded(DOMAIN, f"-{name}-domain").outputs
        is_down = domain.get("id") != guarded or domain.get("running") is False
        # The trigger is `Machine._data_identity` at the member's last join.
        triggers = state.command(f"-{name}{MEMBERSHIP}").outputs.get("triggers") or ()
        is_rebuilt = any(not str(one).endswith(f"-{rebuild}") for one in triggers)
        return bool(guarded) and (is_down or is_rebuilt)

    return tuple(name for name, vm in spec.vm_members.items() if is_urgent(name, vm.rebuild))


async def _is_replaced(name: str, guarded: str, late: LateSpec, state: RecordedState) -> bool:
    """Return whether this run, or an unfinished one, gives the member another machine.

    CRITICAL: only a preview waits for a `machine_id` that is an Output. In `pulumi up`, that
    machine may be created only after another member has been changed.
    """
    if name in late.spec.vm_members:
        from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm  # noqa: PLC0415

        return RecordedVm(name, late.spec, state).expected_host(late).identity != guarded
    if late.is_late(("members", name, AWAITED_ALONE)) and not pulumi.runtime.is_dry_run():
        return False
    return await machine_identity(late, name, state).future() != guarded


async def replaced_machines(late: LateSpec, state: RecordedState) -> set[str]:
    """Return the members whose machines this run replaces, or may replace with `--replace`.

    The result is empty unless the cluster exists and the program creates at least one machine.
    """
    members = late.spec.members
    if not state.is_bootstrapped or not any(map(is_new_machine, members.values())):
        return set()
    guarded = {name: one for name in members if (one := guarded_machine(name, state))}
    replaced = {name for name in guarded if await _is_replaced(name, guarded[name], late, state)}
    if REPLACE_OPTIONS & current_run().options.keys():
        replaced |= {name for name, member in members.items() if is_new_machine(member)}
    return replaced


async def refuse_unreadable_state(late: LateSpec, state: RecordedState) -> None:
    """Raise RunError if this run replaces a machine, but commands cannot read the stack's secrets.

    They cannot if the passphrase was typed. `guard` would fail only after the member has left.
    """
    if await replaced_machines(late, state):
        try:
            await asyncio.to_thread(export.read_resources, own_name())
        except OperationError as error:
            raise messages.RefusedRunError(f"no machine is replaced, because {error}") from None
