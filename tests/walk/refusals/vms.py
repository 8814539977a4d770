"""Refusals that concern VMs, their images and their hypervisors."""

import re
from collections.abc import Iterator
from contextlib import nullcontext
from hashlib import sha256
from pathlib import Path
from unittest.mock import Mock

from etcd_cluster.advice.actions import Local
from etcd_cluster.components.artifacts import artifacts
from etcd_cluster.components.hosts.libvirt import seed
from tests.simulated_libvirt.files import qcow2_image
from tests.walk.commands import UP
from tests.walk.configuration import Declared, Hardware
from tests.walk.events import lose_state
from tests.walk.histories import add_m4, cluster, configure, killed_when, remove_m1
from tests.walk.program.images import uri_of
from tests.walk.refusals.case import User, case, new_stack, run
from tests.walk.world import Machine, World

VMS, RESIZED = Hardware(), Hardware(memory=2)
IMAGE = qcow2_image("own")
MISPLACED = "hosts/libvirt/misplaced_vms.py"


def use_image(user: User, source: str, content: bytes) -> None:
    user.set("image", {"source": source, "sha256": sha256(content).hexdigest()})


@case("hosts/guards.py:refuse_unreadable_state", says="no machine is replaced")
def replace_a_vm_with_a_typed_passphrase(user: User) -> Iterator[World]:
    world = cluster(1, vms=VMS)
    configure(world, vms=RESIZED)
    world.is_passphrase_typed = True
    yield world
    user.lead_out()


@case("hosts/libvirt/preflight.py:_failed_check", says="pool-start default")
def replace_a_vm_in_an_inactive_pool(user: User) -> Iterator[World]:
    world = cluster(1, vms=VMS)
    configure(world, vms=RESIZED)
    world.hypervisors[uri_of(1)].pools["default"].is_active = False
    yield world
    for line in re.findall(r"^ +(virsh .*?)(?: &&)?$", user.refusal.message, re.MULTILINE):
        user.do(Local(command=line))


@case("hosts/libvirt/live_domains.py:check_live_domains", says="its VM is shut off")
def replace_a_vm_that_is_shut_off(user: User) -> Iterator[World]:
    world = cluster(1, vms=VMS)
    configure(world, vms=RESIZED)
    world.machines["m1"].power = "off"
    world.machines["m1"].stop()
    yield world
    user.lead_out()


@case("hosts/libvirt/moves.py:refuse_moved_volumes", says="another pool deletes all VMs")
def change_the_pool(user: User) -> Iterator[World]:
    world = cluster(1, vms=VMS)
    user.set("hypervisors.h.pool", "other")
    yield world
    user.follow(0)


@case(f"{MISPLACED}:refuse_misplaced_vms", f"{MISPLACED}:_refuse_other_uri", says="but at the previous one")
def change_the_uri(user: User) -> Iterator[World]:
    world = cluster(1, vms=VMS)
    configure(world, vms=Hardware(hypervisor=2))
    yield world
    user.lead_out()


@case(f"{MISPLACED}:_refuse_lost", says="is recorded, but not at the new `uri`")
def change_the_uri_while_the_hypervisor_is_down(user: User) -> Iterator[World]:
    world = cluster(1, vms=VMS)
    world.hypervisors[uri_of(1)].is_reachable = False
    world.machines["m1"].power = "off"
    world.machines["m1"].stop()
    configure(world, vms=Hardware(hypervisor=2))
    yield world
    user.lead_out()


@case(f"{MISPLACED}:_refuse_returned", says="a refresh has removed it from the state")
def refresh_while_libvirt_does_not_show_a_vm(user: User) -> Iterator[World]:
    world = cluster(1, vms=VMS)
    without_vm = world.copy()
    without_vm.machines["m1"] = Machine(power="lost")
    run(without_vm, "pulumi", "refresh")
    world.stack = without_vm.stack
    yield world
    user.lead_out()


@case(f"{MISPLACED}:_refuse_unrecorded", says="the state does not have it")
def import_a_state_from_before_a_new_member(user: User) -> Iterator[World]:
    world = cluster(vms=VMS)
    earlier = world.stack.copy()
    add_m4(world)
    run(world, *UP)
    world.stack = earlier
    yield world
    user.follow(1)
    add_m4(world)


@case(
    "hosts/libvirt/protected_volumes.py:refuse_protected_volumes",
    "hosts/libvirt/protected_volumes.py:refuse_deletion",
    says="would delete the protected data volume of m1",
)
def remove_a_member_with_a_protected_volume(user: User) -> Iterator[World]:
    world = cluster(vms=VMS)
    configure(world, protect_data=True)
    run(world, *UP)
    remove_m1(world)
    yield world
    user.follow(1)


@case("hosts/libvirt/running_members.py:require_spare_member", says="a killed run left the VM of m1")
def stop_a_member_after_a_killed_run_has_left_a_vm(user: User) -> Iterator[World]:
    world = cluster(vms=VMS)
    configure(world, vms=RESIZED, probe=False)
    deleted = killed_when(lambda now: not now.stack.vms["m1"].domain, world)
    world = killed_when(lambda now: now.stack.vms["m1"].domain, deleted)
    world.stack = deleted.stack  # Pulumi has not recorded the new VM
    world.machines["m3"].stop()
    yield world
    user.follow(0)


@case("hosts/libvirt/conflicts.py:refuse_shared_mac", says="A member cannot be renamed", is_late=True)
def give_a_new_member_the_mac_address_of_a_removed_one(user: User) -> Iterator[World]:
    world = cluster(vms=VMS)
    add_m4(world)
    remove_m1(world)
    configure(world, probe=False)
    user.edit(lambda keys: keys["members"].get("m4", {}).update(mac="52:54:00:00:00:01"))
    yield world
    user.follow(0)


@case("hosts/libvirt/conflicts.py:refuse_other_stack", says="of another stack runs on", is_late=True)
def give_a_member_the_mac_address_of_a_vm_of_another_stack(user: User) -> Iterator[World]:
    world = cluster(1, vms=VMS)
    lose_state(world)
    configure(world, members=(Declared("m2"),), probe=False)
    user.set("members.m2.mac", "52:54:00:00:00:01")
    yield world
    user.follow(1)


@case("hosts/libvirt/image.py:ensure_image", says="Make the file readable", is_late=True)
def configure_an_image_that_is_not_readable(user: User) -> Iterator[World]:
    with user.patch.context() as patch:  # permissions do not stop root
        patch.setattr(artifacts, "verify_file", Mock(side_effect=PermissionError("Permission denied")))
        yield new_stack(vms=VMS)


@case("artifacts/artifacts.py:_require_checksum", says="get the file again", is_late=True)
def configure_an_image_that_is_incomplete(user: User) -> Iterator[World]:
    use_image(user, "own.qcow2", IMAGE)
    Path("own.qcow2").write_bytes(IMAGE[:-1])
    yield new_stack(vms=VMS)
    Path("own.qcow2").write_bytes(IMAGE)


@case(
    "hosts/libvirt/image.py:_download",
    "artifacts/artifacts.py:download",
    says="from a machine that has it",
    is_late=True,
)
def configure_an_image_that_its_publisher_has_removed(user: User) -> Iterator[World]:
    use_image(user, "https://example.org/own.qcow2", IMAGE)
    user.patch.setattr(artifacts, "open_url", Mock(side_effect=artifacts.DownloadError("own.qcow2", "not found")))
    yield new_stack(vms=VMS)
    [target] = re.findall(r"copy\s+(\S+)\s+from", user.refusal.message)
    Path(target).write_bytes(IMAGE)


@case("hosts/libvirt/image.py:_refuse_unusable_image", says="set image.source and image.sha256", is_late=True)
def download_an_image_in_another_format(user: User) -> Iterator[World]:
    """The preflight checks a file that is already on this machine."""
    use_image(user, "https://example.org/own.img", raw := bytes(512))
    user.patch.setattr(artifacts, "open_url", lambda *_, **__: nullcontext())
    user.patch.setattr(artifacts, "copy_response", lambda _url, _response, file, _report: file.write(raw))
    yield new_stack(vms=VMS)
    Path("own.qcow2").write_bytes(IMAGE)
    use_image(user, "own.qcow2", IMAGE)


@case("hosts/libvirt/seed.py:_write_image", says="mkisofs is not on PATH", is_late=True)
def create_a_vm_without_mkisofs_and_without_a_probe(user: User) -> Iterator[World]:
    with user.patch.context() as patch:
        patch.setattr(seed, "run_detached", Mock(side_effect=FileNotFoundError))
        yield new_stack(vms=VMS, probe=False)
