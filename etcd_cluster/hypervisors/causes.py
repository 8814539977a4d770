"""Explains from libvirt's answers why a VM is unreachable, and how to bring it back. Pure.

The fix is always left to a person, because somebody may have stopped the VM on purpose.
"""

from collections.abc import Collection, Iterator

from etcd_cluster.advice.actions import AGAIN, REFRESH, UP, ByHand, Wait
from etcd_cluster.advice.fixes import Action, Fix, fix_option
from etcd_cluster.hypervisors.live import LiveVm
from etcd_cluster.state.vms import VmState

RUNNING = ("running", "idle")


def vm_state(vm: LiveVm) -> VmState:
    """Describe the state of the VM, its storage pool and its network, with the steps to fix it."""
    data = vm.recorded.volumes[-1]
    has_data = data in vm.paths or not vm.is_pool_active
    causes = [_describe_domain(vm, has_data=has_data)]
    shared: list[Action] = []
    inactive = {
        "pool": ("storage pool", data.pool, vm.is_pool_active),
        "net": ("network", vm.recorded.network, vm.is_network_active),
    }
    for verb, (kind, name, is_active) in inactive.items():
        if not is_active:
            causes.append(f"the {kind} {name} is not active")
            shared += [vm.virsh(f"{verb}-start", name), vm.virsh(f"{verb}-autostart", name)]
    actions = tuple(start_actions(vm))
    if vm.deleted_uploads:
        causes.append(describe_deleted(vm.deleted_uploads))
    if vm.deleted_uploads and vm.virsh("start", vm.name) in actions:
        shared += [REFRESH, UP]
    has_cause = bool(shared or actions) or vm.current is None
    return VmState(
        description=", and ".join(causes),
        has_data=has_data,
        is_off=vm.current is None or vm.state in {"shut off", "crashed"},
        shared_actions=tuple(shared),
        actions=actions,
        is_undefined=vm.current is None,
        alternatives=() if has_cause else _options_without_cause(vm),
    )


def describe_deleted(volumes: Collection[str]) -> str:
    """Return a clause that names deleted volumes."""
    return f"a VM cannot start without these deleted volumes: {', '.join(volumes)}"


def _describe_domain(vm: LiveVm, *, has_data: bool) -> str:
    if vm.current is None:
        volume = "is still there" if has_data else "is gone too"
        checked = f", and its data volume {volume}" if vm.is_pool_active else ""
        return f"its VM is not defined in libvirt any more{checked}"
    reason = "" if vm.state in RUNNING or vm.reason == "unknown" else f" ({vm.reason})"
    return f"its VM is {vm.state}{reason}"


def start_actions(vm: LiveVm) -> Iterator[Action]:
    """Yield the steps for the user to start or resume the VM and reconnect it to its network."""
    if vm.state == "paused" and vm.reason == "I/O error":
        text = f"free up space in the storage pool {vm.recorded.volumes[-1].pool}, or repair it"
        yield ByHand(task="repair_disk", text=text, members=(vm.recorded.member,))
    if vm.state == "in shutdown":
        yield Wait(until=f"the VM {vm.name} is shut off")
    verbs = {
        "paused": ["resume"],
        "pmsuspended": ["dompmwakeup"],
        "crashed": ["destroy", "start"],
        "in shutdown": ["start"],
        "shut off": ["start"],
    }.get(vm.state, [])
    yield from (vm.virsh(verb, vm.name) for verb in verbs)
    if vm.current is not None and "start" not in verbs and not vm.is_network_active:
        yield from _reconnect_actions(vm)


def _reconnect_actions(vm: LiveVm) -> list[Action]:
    """Return the actions that restart QEMU, so that it joins a restarted network's new bridge."""
    return [vm.virsh("managedsave", vm.name), vm.virsh("start", vm.name)]


def _options_without_cause(vm: LiveVm) -> Fix:
    console = fix_option(vm.virsh("console", vm.name), when=f"you need the console of {vm.name}")
    if not vm.recorded.network:
        return (console,)
    when = f"the network {vm.recorded.network} was restarted while {vm.name} ran"
    return fix_option(*_reconnect_actions(vm), AGAIN, when=when), console
