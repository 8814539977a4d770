"""Checks that a hypervisor can store and run its new VMs. Pure."""

from collections.abc import Iterator

from etcd_cluster.advice.actions import Local, SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import paragraphs, with_commands, with_period
from etcd_cluster.common.units import MIB, size_text
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.preflight import Check
from etcd_cluster.hypervisors.facts import ARCHITECTURE, StoragePool, VirtualNetwork
from etcd_cluster.hypervisors.image_checks import ImageFacts
from etcd_cluster.hypervisors.virsh import virsh_line
from etcd_cluster.hypervisors.work import HypervisorWork
from etcd_cluster.preflight.finding import Finding, error, warning

LEAST_SPACE = 192 * MIB  # per VM: the etcd binaries and two write-ahead log files
EMULATION_VERSION = (7, 1)  # of libvirt: emulated VMs use the CPU mode `maximum`
USUAL_SPACE = 2048 * MIB


def check_accelerator(work: HypervisorWork) -> Iterator[Finding]:
    """Check that the hypervisor can run x86-64 VMs with the configured accelerator."""
    facts = work.facts
    if work.spec.accelerator == "qemu" and () < facts.version < EMULATION_VERSION:
        has, needs = (".".join(map(str, one)) for one in (facts.version, EMULATION_VERSION))
        found = f"it has libvirt {has}, but the accelerator qemu needs {needs}"
        yield error("programs", found, "upgrade libvirt there, or use the accelerator kvm")
    if work.spec.accelerator in facts.accelerators:
        return
    if facts.architecture != ARCHITECTURE:
        found = f"it is a machine with {facts.architecture}, and only {ARCHITECTURE} was tested"
        yield warning("architecture", found, f"use a hypervisor with {ARCHITECTURE}")
    elif not facts.accelerators:
        yield error("programs", "it has no QEMU", "install qemu-system-x86 or qemu-kvm there")
    elif work.spec.accelerator == "kvm":
        emulate = SetKey(key=work.key("accelerator"), value="qemu")
        trial = fix_option(emulate, when="this is a trial, which may be many times slower")
        fix = f"turn on virtualisation in its firmware, or nested virtualisation in a VM.\n{trial}"
        yield error("kvm", "it has no KVM", fix)


def check_pool(work: HypervisorWork, image: ImageFacts) -> Iterator[Finding]:
    """Check that the storage pool exists, is active, and has space for the new volumes."""
    name = work.spec.pool
    pool = work.facts.pools.get(name)
    if pool is None:
        fix = _create_pool_advice(work) + work.choice_advice("pool", work.facts.pools)
        yield error("pool", f"it has no storage pool {name}", fix)
    elif not pool.is_active:
        fix = work.start_advice("pool", name)
        yield error("pool", f"the storage pool {name} is not active", fix)
    else:
        yield from _check_space(work, pool.free, image)


def check_autostart(work: HypervisorWork) -> Iterator[Finding]:
    """Warn of an active pool or network that does not start when the hypervisor boots."""
    parts: dict[Check, tuple[str, str, StoragePool | VirtualNetwork | None]] = {
        "pool": ("pool-autostart", work.spec.pool, work.facts.pools.get(work.spec.pool)),
        "network": ("net-autostart", work.spec.network or "", work.network),
    }
    for check, (verb, name, part) in parts.items():
        if part and part.is_active and not part.starts_at_boot:
            found = f"the {check} {name} does not start at boot, so no VM returns after a reboot"
            fix = fix_option(Local(command=virsh_line(work.spec.uri, (verb, name))))
            yield warning(check, found, str(fix))


def _create_pool_advice(work: HypervisorWork) -> str:
    name, uri = work.spec.pool, work.spec.uri
    images = "/var/lib/libvirt/images" if "/system" in uri else "/ANY/DIRECTORY"
    target = f"{images}/{name}" if work.facts.pools else images
    commands = [
        ("pool-define-as", name, "dir", "--target", target),
        ("pool-start", "--build", name),
        ("pool-autostart", name),
    ]
    return with_commands(
        "to create it, run on this machine", *(virsh_line(uri, one) for one in commands)
    )


def _check_space(work: HypervisorWork, free: int, image: ImageFacts) -> Iterator[Finding]:
    """Check the pool's free space. A VM that keeps its data volume needs no additional space."""
    upload = image.size if any(vm.image for vm in work.vms.values()) else 0
    count = sum(vm.data_volume for vm in work.vms.values())
    least, usual = upload + count * LEAST_SPACE, upload + count * USUAL_SPACE
    found = f"the storage pool {work.spec.pool} has {size_text(free)} free"
    fix = "free up space in this pool"
    if free < least:
        yield error("pool", f"{found}, but this run needs {size_text(least)}", fix)
    elif free < usual:
        yield warning("pool", f"{found}, and libvirt pauses a VM whose pool is full", fix)


def check_memory(work: HypervisorWork) -> Iterator[Finding]:
    """Check that each VM fits into memory. Only warn about the sum: VMs allocate on demand."""
    sizes = {name: work.cluster.memory_of(one) * MIB for name, one in work.created.items()}
    added = sum(size - work.vms[name].freed_memory * MIB for name, size in sizes.items())
    fix = "lower machine.memory or the `memory` of the member, or use another hypervisor"
    largest = max(sizes, key=sizes.__getitem__)
    facts = work.facts
    if sizes[largest] > max(facts.memory, work.vms[largest].freed_memory * MIB):
        found = f"it has {size_text(facts.memory)} of memory"
        yield error("memory", f"{found}, but {largest} needs {size_text(sizes[largest])}", fix)
    elif added > facts.available_memory:
        found = f"it has {size_text(facts.available_memory)} of available memory"
        yield warning("memory", f"{found}, but the new VMs can use {size_text(added)}", fix)


def cannot_reach_mirror(work: HypervisorWork) -> bool:
    """Return whether a new VM lacks the gateway or name server needed to reach a package mirror."""
    has_route_and_dns = work.spec.nameservers and work.spec.gateway
    return not has_route_and_dns and any(vm.root_volume for vm in work.vms.values())


def check_nftables(work: HypervisorWork, image: ImageFacts) -> Iterator[Finding]:
    """Check that new VMs include nftables or can install it."""
    if not cannot_reach_mirror(work) or image.shows_nftables or work.is_image_proven:
        return
    key = "gateway" if work.spec.nameservers else "nameservers"
    found = f"its VMs cannot install nftables without {key}"
    own_addresses = work.network.addresses if work.network else ()
    edit = f"set {key_path(work.key(key))}"
    if own_addresses:
        path = work.key("gateway") if key == "gateway" else work.key("nameservers", 0)
        edit = str(fix_option(SetKey(key=path, value=str(own_addresses[0].interface.ip))))
    other_image = f"Or use an image with nftables, as {manual_page('vms')} shows"
    fix = paragraphs([with_period(edit), other_image])
    if image.is_from_debian and not work.spec.nameservers:
        yield error("image", f"{found}, and Debian's image does not have it", fix)
    else:
        yield warning("image", f"{found}, and the image may not have it", fix)
