"""Compares a live domain with the recorded one, before Pulumi replaces or deletes it. Pure.

A new domain gets the recorded volumes. So it loses every write that went to another file, such as
the overlay of an external snapshot.
"""

import shlex
from collections.abc import Collection, Iterator
from pathlib import PurePosixPath
from xml.etree.ElementTree import Element

from etcd_cluster.advice.actions import (
    AGAIN,
    REFRESH,
    ByHand,
    Local,
    OnHost,
    RaiseKey,
    RevertKeys,
    rebuild_action,
)
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import Action, FixOption, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.common.units import GIB, KIB
from etcd_cluster.hypervisors.causes import RUNNING, describe_deleted, start_actions, vm_state
from etcd_cluster.hypervisors.live import Disk, LiveVm
from etcd_cluster.hypervisors.virsh import HypervisorError
from etcd_cluster.stack.vms import TARGETS, RecordedVolume

CHECK = "domain"  # its name in preflight.skip
SKIP = ByHand(task="skip_check", text=f"add `{CHECK}` to preflight.skip")
ADDED_PARTS = {
    "devices/hostdev": "a device of the hypervisor",
    "devices/filesystem": "a shared file system",
    "devices/tpm": "a TPM",
    "devices/vsock": "a vsock",
    "devices/disk/iotune": "limits for a disk",
    "devices/interface/bandwidth": "limits for the network",
    "devices/interface/filterref": "a network filter",
    "cputune": "CPU tuning",
    "numatune": "NUMA tuning",
    "memtune": "memory tuning",
    "blkiotune": "I/O tuning",
    "memoryBacking": "a memory backing",
}


def refuse_replacement(member: str, vm: LiveVm | HypervisorError) -> RefusalError | None:
    """Return a refusal if recreating the VM on its volumes is unsafe or unchecked, else None."""
    if isinstance(vm, HypervisorError):
        return unchecked_refusal(member, vm)
    return refuse_loss(vm) or _refuse_unless_running(vm)


def unchecked_refusal(member: str, error: HypervisorError) -> RefusalError:
    """Return the refusal to replace a VM whose hypervisor could not be read."""
    return RefusalError(
        f"the VM of {member} was not compared with the state, so it is not replaced: {error}",
        fix_option(ByHand(task="repair_virsh", text="make virsh work for its hypervisor"), AGAIN),
        fix_option(SKIP, AGAIN, when="you are sure that the VM has no snapshot and its own disks"),
    )


def refuse_loss(vm: LiveVm) -> RefusalError | None:
    """Return a refusal if replacing the VM would lose data, as in snapshot overlays, or None."""
    member = vm.recorded.member
    if vm.current is None:
        return _refuse_orphaned_overlays(vm)
    foreign = {
        volume: disk for volume in vm.recorded.volumes if (disk := _substitute_disk(vm, volume))
    }
    if not foreign:
        return None
    files = " and ".join(disk.chain[0] for disk in foreign.values())
    is_snapshot = all(vm.paths.get(volume) in disk.chain for volume, disk in foreign.items())
    cause = "has an external snapshot, and writes" if is_snapshot else "writes"
    rebuild = fix_option(
        rebuild_action(member),
        AGAIN,
        when="all other members are healthy",
        note=f"{member} then gets the data from them.",
    )
    return RefusalError(
        f"the VM of {member} {cause} to {files}. A new VM would start from the original volumes, "
        "and lose these writes.",
        *_options_to_merge(vm, foreign),
        rebuild,
    )


def without_rebuild(refusal: RefusalError) -> str:
    """Return the refusal for the only member, which has no other member to get its data from."""
    fix = [option for option in refusal.fix if not isinstance(option.actions[0], RaiseKey)]
    return problem_with_fix(refusal.problem, fix)


def _substitute_disk(vm: LiveVm, volume: RecordedVolume) -> Disk | None:
    """Return the disk that receives writes in place of this volume, if there is one."""
    if not vm.is_pool_active:
        return None  # no path is known. `_refuse_unless_running` reports the pool
    path = vm.paths.get(volume)
    overlays = [disk for disk in vm.disks if path in disk.chain[1:]]
    in_its_place = [disk for disk in vm.disks if disk.target == TARGETS[volume.kind]]
    others = [disk for disk in in_its_place if disk.chain[0] not in vm.paths.values()]
    return next(iter([*overlays, *others]), None)


def _options_to_merge(vm: LiveVm, foreign: dict[RecordedVolume, Disk]) -> Iterator[FixOption]:
    if vm.state not in RUNNING:  # only a running VM shows its backing files, and can merge them
        yield fix_option(*vm_state(vm).shared_actions, *start_actions(vm), AGAIN)
        return
    if not all(volume in vm.paths for volume in foreign):
        return
    actions: list[Action] = []
    for volume, disk in foreign.items():
        path = vm.paths[volume]
        if path in disk.chain:
            # CRITICAL: without --base, libvirt merges into the image that all VMs share.
            options = ["blockcommit", vm.name, disk.target, "--base", path, "--active"]
        else:
            options = ["blockcopy", vm.name, disk.target, "--dest", path, "--format", "qcow2"]
            options += ["--reuse-external", "--transient-job"]
        actions.append(vm.virsh(*options, "--pivot", "--wait"))
    actions += [vm.virsh("snapshot-delete", vm.name, one, "--metadata") for one in vm.snapshots]
    merged = [file for one, disk in foreign.items() for file in _above(disk, vm.paths[one])]
    actions += [vm.virsh("vol-delete", file) for file in merged if file in vm.pool_volumes]
    note = "The VM keeps running."
    yield fix_option(*actions, AGAIN, note=note)


def _above(disk: Disk, path: str) -> tuple[str, ...]:
    return disk.chain[: disk.chain.index(path)] if path in disk.chain else ()


def _refuse_orphaned_overlays(vm: LiveVm) -> RefusalError | None:
    """Return a refusal if the pool has snapshot overlays of a deleted VM, which may hold writes."""
    # Our names are ASCII, so they match even if virsh lacks its locale and garbles the directory.
    starts = tuple(f"{volume.name}." for volume in vm.paths)
    overlays = [file for file in vm.pool_volumes if PurePosixPath(file).name.startswith(starts)]
    if not overlays:
        return None
    text = with_commands(
        "on the hypervisor, merge each overlay that was not merged before, the newest first",
        "qemu-img commit FILE",
    )
    text += "Then move it out of the pool"
    member = vm.recorded.member
    return RefusalError(
        f"the domain of {member} is gone, but its newest writes can be in these overlays of "
        f"snapshots: {', '.join(overlays)}. A new VM would not use them.",
        fix_option(ByHand(task="merge_overlays", text=text, members=(member,)), AGAIN),
        fix_option(rebuild_action(member), AGAIN, when="all other members are healthy"),
    )


def _refuse_unless_running(vm: LiveVm) -> RefusalError | None:
    """Return a refusal to replace a VM that is not in working order, or else None.

    The VM and its network must be running. A VM that Pulumi knows to be gone is not refused.
    """
    state, member = vm_state(vm), vm.recorded.member
    if not vm.recorded.uuid:
        return None
    problem = f"the VM of {member} is not replaced, because"
    if not vm.is_persistent:
        dump_command = vm.virsh("dumpxml", "--security-info", vm.name).command
        define = Local(command=f"{dump_command} | {vm.virsh('define', '/dev/stdin').command}")
        return RefusalError(
            f"{problem} its domain runs, but is not defined.", fix_option(define, AGAIN)
        )
    if state.alternatives:
        return None
    actions = [*state.shared_actions, *state.actions, *([REFRESH] if state.is_undefined else [])]
    fix_options = [fix_option(*actions, AGAIN)]
    if REFRESH in state.shared_actions:  # the upload would be refused like this run
        fix_options = [fix_option(RevertKeys(), *actions, note="Then make the change again.")]
    if vm.current is not None and vm.state not in RUNNING:
        fix_options.append(fix_option(SKIP, AGAIN, when="it cannot run without this change"))
    return RefusalError(f"{problem} {state.description}.", *fix_options)


def refuse_deleted_uploads(volumes: Collection[str]) -> RefusalError:
    """Return the refusal to create a VM while the state lists these volumes, which are gone."""
    note = "After the refresh, Pulumi uploads them again. They hold no data of etcd."
    return RefusalError(f"{describe_deleted(volumes)}.", fix_option(REFRESH, AGAIN, note=note))


def refuse_larger_volume(vm: LiveVm, gibibytes: int) -> RefusalError:
    """Return the refusal to replace the only member's data volume, and how to enlarge it."""
    member, target = vm.recorded.member, TARGETS["data"]
    actions: list[Action] = [grow_action(member), REFRESH, AGAIN]
    if 0 < vm.data_size < gibibytes * GIB:  # CRITICAL: blockresize also shrinks a disk
        actions.insert(0, vm.virsh("blockresize", vm.name, target, f"{gibibytes}GiB"))
    return RefusalError(
        f"{member} is the only member, so a new data volume of {gibibytes} GiB "
        "would lose the data of the cluster.",
        fix_option(*actions, note="This enlarges the existing volume while etcd keeps running."),
    )


def grow_action(member: str) -> OnHost:
    """Return the step that grows the file system of an enlarged data volume."""
    return OnHost(members=(member,), command=shlex.join(["resize2fs", f"/dev/{TARGETS['data']}"]))


def discarded_changes(vm: LiveVm) -> str:
    """Return a sentence listing the manual changes that replacing this VM discards, or ""."""
    changes = list(dict.fromkeys(_manual_changes(vm)))
    if not changes:
        return ""
    return f"the new VM of {vm.recorded.member} does not keep these changes: {', '.join(changes)}"


def _manual_changes(vm: LiveVm) -> Iterator[str]:
    if vm.current is None or vm.stored is None:
        return
    if vm.name != vm.recorded.name:
        yield f"the name {vm.name}"
    yield from (f"the snapshot {name}" for name in vm.snapshots)
    if vm.has_saved_memory:
        yield "its saved memory"
    used = {file for disk in vm.disks for file in disk.chain}
    own_targets = set(TARGETS.values())
    for disk in vm.disks:
        if disk.target not in own_targets and set(vm.paths.values()).isdisjoint(disk.chain):
            yield f"the disk {disk.target} ({disk.chain[0]})"
    for volume, path in vm.paths.items():
        if path not in used and not _substitute_disk(vm, volume):
            yield f"the removal of its {volume.kind} disk"
    for xml in (vm.current, vm.stored):
        yield from _hardware_changes(vm, xml)
    yield from (text for path, text in ADDED_PARTS.items() if vm.stored.find(path) is not None)


def _hardware_changes(vm: LiveVm, xml: Element) -> Iterator[str]:
    recorded = vm.recorded
    if (memory := _number(xml, "memory") // KIB) != recorded.memory:
        yield f"{memory} MiB of memory"
    if (vcpus := _number(xml, "vcpu")) != recorded.vcpus:
        yield f"{vcpus} CPUs"
    interfaces = {
        mac.get("address"): source.get("network") or source.get("bridge") or source.get("dev")
        for one in xml.iterfind("devices/interface")
        for mac, source in zip(one.iterfind("mac"), one.iterfind("source"), strict=False)
    }
    for mac, place in interfaces.items():
        if (mac, place) != (recorded.mac, recorded.network or recorded.bridge):
            yield f"the interface {mac} on {place}"
    if recorded.mac not in interfaces:
        yield "the removal of its interface"


def _number(xml: Element, path: str) -> int:
    text = xml.findtext(path, "")
    return int(text) if text.isdecimal() else 0


def leftovers(vm: LiveVm) -> str:
    """Return a sentence listing the disk files that remain after Pulumi deletes the VM, or ""."""
    files: list[str] = []
    for disk in vm.disks:
        own = [path for path in vm.paths.values() if path in disk.chain]
        files += _above(disk, own[0]) if own else disk.chain[:1]
    if not files or not vm.is_pool_active:
        return ""
    return (
        f"these overlays and disks of the VM of {vm.recorded.member} stay on "
        f"{vm.recorded.hypervisor}, and can contain keys and data of etcd: "
        f"{shlex.join(dict.fromkeys(files))}"
    )
