"""What people do to a VM by hand, with the real libvirtd and a domain that Pulumi has created.

The image has only a boot sector. tests/vm/test_touched_vms.py boots Linux, and counts writes.
"""

import asyncio
import json
import os
import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from etcd_cluster.advice.actions import REFRESH, Local
from etcd_cluster.advice.actions import UP as PULUMI_UP
from etcd_cluster.hypervisors import drift
from etcd_cluster.hypervisors.causes import vm_state
from etcd_cluster.hypervisors.live import LiveVm, read_vms
from etcd_cluster.hypervisors.virsh import LOCALE
from etcd_cluster.stack.vms import RecordedDomain, recorded_domains
from etcd_cluster.state.recorded import MEMBERSHIP, exported_resources
from tests.engine.helpers.small_vms import ONE_VM, make_small, write_image
from tests.engine.helpers.workstations import UP, Workstation, installed, logged_in, started
from tests.helpers import mirror
from tests.helpers.blocks import printed_blocks
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

IMAGES = "/srv/Größe"
SNAPSHOT = "snapshot-create-as $VM before --disk-only --atomic"
EXTRA_DISK = ["vol-create-as default extra 1M", f"attach-disk $VM {IMAGES}/extra vdd --config"]
COPY = f"blockcopy $VM vdb --dest {IMAGES}/moved --format qcow2 --transient-job --pivot --wait"


@dataclass
class Vm:
    user: Workstation
    recorded: RecordedDomain

    def virsh(self, *commands: str) -> str:
        return self.user.hypervisor.virsh(*(one.replace("$VM", self.recorded.uuid) for one in commands))

    def read(self) -> LiveVm:
        vm = asyncio.run(read_vms([self.recorded]))["m1"]
        assert isinstance(vm, LiveVm), vm
        return vm

    def belongings(self) -> str:
        return self.virsh("list --all --uuid") + self.user.hypervisor.run(f"ls {IMAGES}")

    def follow(self, actions) -> None:
        for action in actions:
            if isinstance(action, Local):
                self.user.succeed(action.command)

    def write(self, byte: int) -> None:
        """Write to the data disk, as the guest would."""
        disk = "/machine/peripheral/virtio-disk1/virtio-backend"
        self.virsh(f"qemu-monitor-command $VM --hmp 'qemu-io -d {disk} \"write -P {byte} 0 4k\"'")

    def data_volume_has(self, byte: int) -> bool:
        self.virsh("destroy $VM")
        read = f"qemu-io -r -c 'read -P {byte} 0 4k' {IMAGES}/{self.recorded.volumes[-1].name} || true"
        output = self.user.hypervisor.run(read)
        return "read 4096" in output and "failed" not in output


@pytest.fixture(scope="module")
def created(the_lab: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Vm]:  # noqa: ARG001
    folder = tmp_path_factory.mktemp("changes")
    mirror.pack(folder / mirror.ETCD, {"etcd": b"never installed"})
    with installed() as installation, started(8) as hypervisor, logged_in(hypervisor, installation) as user:
        hypervisor.run(f"mount -t tmpfs pool /srv; mkdir {IMAGES}")
        hypervisor.virsh("pool-destroy default", "pool-undefine default")
        hypervisor.virsh(f"pool-define-as default dir --target {IMAGES}", "pool-start default")
        user.publish(write_image(folder), folder / mirror.ETCD)
        user.succeed(ONE_VM)
        with user.edited() as config:
            make_small(config)
            config["machine"]["protect_data"] = False
        assert "-m1-vm is running" in user.fail(UP)
        user.succeed("pulumi stack export --file state.json")
        resources = exported_resources(json.loads((user.folder / "state.json").read_text()))
        vm = Vm(user, recorded_domains(resources, "production")["m1"])
        hypervisor.run(
            f"cp -a {IMAGES} /run/images; virsh -c qemu:///system dumpxml --inactive {vm.recorded.uuid} >/run/vm.xml"
        )
        (folder / "virsh").write_text(f'#!/bin/sh\nexec {shlex.join(hypervisor.enter)} /usr/bin/virsh "$@"\n')
        (folder / "virsh").chmod(0o755)
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("PATH", f"{folder}:{os.environ['PATH']}")
            yield vm


@pytest.fixture
def vm(created: Vm) -> Iterator[Vm]:
    yield created
    undo = "pool-start default; net-start default; destroy $VM; undefine $VM --managed-save --snapshots-metadata"
    created.virsh(f"'{undo}; uri'")
    created.user.hypervisor.run(f"rm -f {IMAGES}/*; cp -a /run/images/* {IMAGES}")
    created.virsh("'pool-refresh default; define /run/vm.xml; start $VM'")


def test_a_vm_that_nobody_has_touched_has_no_difference(vm: Vm) -> None:
    live = vm.read()
    assert (drift.refuse_replacement("m1", live), drift.discarded_changes(live), drift.leftovers(live)) == (
        None,
        "",
        "",
    )


@pytest.mark.parametrize(
    "commands",
    [
        pytest.param([SNAPSHOT], id="external snapshot"),
        pytest.param([SNAPSHOT, SNAPSHOT.replace("before", "später")], id="two external snapshots"),
        pytest.param([f"{SNAPSHOT} --no-metadata"], id="without metadata"),
        pytest.param(["destroy $VM", SNAPSHOT, "start $VM"], id="taken while shut off"),
        pytest.param([f"snapshot-create-as $VM before --memspec {IMAGES}/memory"], id="with memory"),
        pytest.param([COPY], id="moved disk"),
    ],
)
def test_writes_outside_of_the_volumes_are_refused_and_the_printed_commands_keep_them(vm: Vm, commands) -> None:
    vm.virsh(*commands)
    vm.write(7)
    refusal = drift.refuse_replacement("m1", vm.read())
    assert "lose these writes" in str(refusal)
    assert ("rebuild" in str(refusal), "rebuild" in drift.without_rebuild(refusal)) == (True, False)
    assert IMAGES in drift.leftovers(vm.read())
    vm.follow(refusal.fix[0].actions)
    assert drift.refuse_replacement("m1", vm.read()) is None
    assert not [path for path in vm.read().pool_volumes if path.endswith((".before", ".später"))]
    assert vm.data_volume_has(7)


def test_a_pasted_fix_keeps_the_overlay_if_the_merge_fails(vm: Vm) -> None:
    vm.virsh(SNAPSHOT)
    vm.write(7)
    [block] = printed_blocks(str(drift.refuse_replacement("m1", vm.read())), "virsh ")
    before = vm.belongings()
    vm.virsh(f"blockcopy $VM vdb --dest {IMAGES}/busy --format qcow2 --transient-job")  # one job at a time
    assert "already in active block job" in vm.user.fail(block)
    vm.virsh("blockjob $VM vdb --abort")
    vm.user.hypervisor.run(f"rm {IMAGES}/busy")
    assert vm.belongings() == before
    vm.follow(drift.refuse_replacement("m1", vm.read()).fix[0].actions)
    assert vm.data_volume_has(7)


def test_the_overlays_of_a_stopped_or_undefined_domain_are_found(vm: Vm, monkeypatch: pytest.MonkeyPatch) -> None:
    vm.virsh(SNAPSHOT)
    vm.write(7)
    assert not vm.data_volume_has(7)
    assert "lose these writes" in str(drift.refuse_replacement("m1", vm.read()))
    vm.virsh("undefine $VM --snapshots-metadata")
    refusal = str(drift.refuse_replacement("m1", vm.read()))
    assert "newest writes can be in these overlays" in refusal
    assert f"{IMAGES}/{vm.recorded.volumes[-1].name}.before" in refusal
    monkeypatch.setitem(LOCALE, "LC_ALL", "C")  # as on a machine without that locale
    assert "newest writes can be in these overlays" in str(drift.refuse_replacement("m1", vm.read()))


@pytest.mark.parametrize(
    ("commands", "caution"),
    [
        (["snapshot-create-as $VM inner"], "the snapshot inner"),
        (EXTRA_DISK, f"the disk vdd ({IMAGES}/extra)"),
        (["detach-disk $VM vdb --config", "destroy $VM", "start $VM"], "the removal of its data disk"),
        (["blockresize $VM vdb 100G"], ""),  # the volume keeps its size
        (["attach-interface $VM network default --mac 52:54:00:00:00:09 --config"], "interface 52:54:00:00:00:09"),
        (["detach-interface $VM network --config"], "the removal of its interface"),
        (["setmaxmem $VM 128M --config"], "128 MiB of memory"),
        (["setvcpus $VM 2 --maximum --config"], "2 CPUs"),
        (["destroy $VM", "domrename $VM other", "start $VM"], "the name other"),
        (["blkdeviotune $VM vdb --total-iops-sec 100 --config"], "limits for a disk"),
    ],
)
def test_other_changes_are_cautions(vm: Vm, commands, caution) -> None:
    vm.virsh(*commands)
    live = vm.read()
    assert drift.refuse_replacement("m1", live) is None
    assert caution in drift.discarded_changes(live)
    assert bool(drift.discarded_changes(live)) == bool(caution)
    assert (f"{IMAGES}/extra" in drift.leftovers(live)) == (commands is EXTRA_DISK)


@pytest.mark.parametrize(
    ("commands", "cause"),
    [
        (["suspend $VM"], "its VM is paused (user)"),
        (["destroy $VM"], "its VM is shut off (destroyed)"),
        (["managedsave $VM"], "its VM is shut off (saved)"),
        (["net-destroy default"], "the network default is not active"),
        (["destroy $VM", "net-destroy default", "pool-destroy default"], "the storage pool default is not active"),
    ],
)
def test_a_stopped_vm_gets_its_cause_and_commands_that_start_it(vm: Vm, commands, cause) -> None:
    vm.virsh(*commands)
    state = vm_state(vm.read())
    assert cause in state.description
    assert state.has_data
    assert cause in str(drift.refuse_replacement("m1", vm.read()))
    vm.follow([*state.shared_actions, *state.actions])
    assert vm_state(vm.read()).description == "its VM is running"
    assert "master virbr0" in vm.user.hypervisor.run("ip link")


def test_an_undefined_domain_is_reported_with_its_data_volume(vm: Vm) -> None:
    vm.virsh("undefine $VM")
    vm.follow(drift.refuse_replacement("m1", vm.read()).fix[0].actions)
    assert vm.read().is_persistent
    vm.virsh("destroy $VM", "undefine $VM")
    assert "not defined in libvirt any more, and its data volume is still there" in vm_state(vm.read()).description
    vm.virsh(f"vol-delete --pool default {vm.recorded.volumes[-1].name}")
    assert not vm_state(vm.read()).has_data


def test_a_deleted_image_is_named_and_uploaded_again_before_the_vm_starts(vm: Vm) -> None:
    image = vm.recorded.uploads[0]
    vm.virsh(f"vol-delete {image}")
    assert vm_state(vm.read()).shared_actions == ()
    vm.virsh("destroy $VM")
    state = vm_state(vm.read())
    assert f"cannot start without these deleted volumes: {image}" in state.description
    assert state.shared_actions == (REFRESH, PULUMI_UP)


def test_the_steps_for_a_larger_data_volume_never_shrink_it(vm: Vm) -> None:
    for gibibytes in (30, 20):
        vm.follow(drift.refuse_larger_volume(vm.read(), gibibytes).fix[0].actions)
        assert vm.read().data_size == 30 << 30


def record_as_member(user: Workstation) -> None:
    """The VM never answers, so no run records that it has joined."""
    state = json.loads((user.folder / "state.json").read_text())
    resources = state["deployment"]["resources"]
    stack = resources[0]["urn"]
    urn = f"{stack.rsplit('::', 2)[0]}::command:local:Command::production-m1{MEMBERSHIP}"
    provider = next(one["provider"] for one in resources if one["type"] == "command:local:Command")
    resources.append({"urn": urn, "type": "command:local:Command", "custom": True, "id": "1", "provider": provider})
    Path(user.folder, "member.json").write_text(json.dumps(state))
    user.succeed("pulumi stack import --file member.json")


def test_every_run_refuses_the_replacement_and_a_rebuild_lists_the_overlays(vm: Vm) -> None:
    user = vm.user
    record_as_member(user)
    vm.virsh(SNAPSHOT, "setvcpus $VM 2 --maximum --config")
    with user.edited() as config:
        config["machine"]["memory"] = "96MiB"
        config["probe"] = False
    before = vm.belongings()
    assert "has an external snapshot" in user.fail("pulumi preview")
    refused = user.run(UP)
    assert refused.code != 0
    assert vm.belongings() == before
    [block] = printed_blocks(refused.text, "virsh ")
    user.succeed(block)
    assert "does not keep these changes: 2 CPUs" in one_line(user.succeed("pulumi preview"))
    vm.virsh(SNAPSHOT)
    with user.edited() as config:
        config["members"]["m1"]["rebuild"] = 1
    assert "stay on local, and can contain keys and data of etcd" in one_line(user.run("pulumi preview").text)


def test_runs_refuse_a_deleted_image_and_a_larger_disk_of_the_only_member_with_steps_that_work(vm: Vm) -> None:
    user = vm.user
    record_as_member(user)
    with user.edited() as config:
        config["machine"] |= {"memory": "64MiB", "data_disk": "20GiB"}
        config["members"]["m1"].pop("rebuild", None)
        config["probe"] = False
    refused = user.run(UP)
    assert "m1 is the only member" in refused.text
    vm.virsh(f"vol-delete {vm.recorded.uploads[0]}")
    user.succeed(re.findall(r"virsh .* blockresize .* 20GiB", refused.text)[0])
    with user.edited() as config:
        config["machine"] |= {"memory": "96MiB", "data_disk": "10GiB"}
    assert f"without these deleted volumes: {vm.recorded.uploads[0]}" in user.fail(UP)
    user.succeed("pulumi refresh --yes --skip-preview")
    with user.edited() as config:
        config["machine"] |= {"memory": "64MiB", "data_disk": "20GiB"}
    assert re.findall(r"libvirt:index:\w+ .*(?:replace|delete)", user.succeed("pulumi preview")) == []
