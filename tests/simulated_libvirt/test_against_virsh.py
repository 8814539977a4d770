"""The simulated virsh and the real one, with libvirt's test driver, give the product's parsers the same facts."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.hypervisors import facts
from etcd_cluster.hypervisors.domains import description_of
from etcd_cluster.hypervisors.live import read_vms
from etcd_cluster.hypervisors.read import NETWORKS, POOLS
from etcd_cluster.hypervisors.virsh import VirshCommand, VirshReplies, virsh_batch
from etcd_cluster.stack.vms import RecordedDomain, RecordedVolume
from tests.simulated_libvirt.hypervisor import Hypervisor, NoGuests
from tests.simulated_libvirt.objects import GIB, Domain
from tests.simulated_libvirt.programs import simulated_programs
from tests.simulated_libvirt.virsh import run_virsh

pytestmark = pytest.mark.needs("virsh")
UUID, MAC, FOLDER = "6695eb01-f6a4-8304-79aa-97f2502e193f", "52:54:00:00:00:01", "/var/lib/libvirt/images"
NODE = f"""<node>
<domain type='test'><name>vm</name><uuid>{UUID}</uuid><description>a &amp; b</description>
  <memory unit='MiB'>512</memory><vcpu>1</vcpu><os><type>hvm</type></os><devices>
  <disk type='file' device='disk'><source file='{FOLDER}/data'/><target dev='vda' bus='virtio'/></disk>
  <interface type='network'><mac address='{MAC}'/><source network='default'/></interface></devices></domain>
<network><name>default</name><forward/><bridge name='virbr0'/>
  <ip address='192.0.2.1' prefix='24'><dhcp><range start='192.0.2.2' end='192.0.2.254'/></dhcp></ip></network>
<pool type='dir'><name>default</name><target><path>{FOLDER}</path></target>
  <volume><name>data</name><capacity>{GIB}</capacity></volume></pool>
</node>"""
TEST_DRIVER = "xmlns:test='http://libvirt.org/schemas/domain/test/1.0'"
SAVED_NODE = NODE.replace("<domain ", f"<domain {TEST_DRIVER} ").replace(
    "</domain>", "<test:runstate>5</test:runstate><test:hasmanagedsave>yes</test:hasmanagedsave></domain>"
)
HOST = ("ip-dhcp-host", f"<host mac='{MAC}' name='a' ip='192.0.2.11'/>", "--live", "--config")
ADD, DELETE = (("net-update", "default", verb, *HOST) for verb in ("add", "delete"))
STOP = ("destroy", "vm")
CHANGES: dict[str, list[VirshCommand]] = {
    "nothing": [],
    "paused": [("suspend", "vm")],
    "resumed": [("suspend", "vm"), ("resume", "vm")],
    "shut down": [("shutdown", "vm"), STOP],
    "started twice": [("start", "vm")],
    "transient": [("undefine", "vm")],
    "undefined": [STOP, ("undefine", "vm")],
    "reserved": [ADD],
    "freed": [ADD, DELETE],
    "not reserved": [DELETE],
    "network stopped": [("net-destroy", "default"), ("net-autostart", "default", "--disable"), ADD],
    "pool stopped": [("pool-destroy", "default"), ("pool-autostart", "default", "--disable")],
    "volume deleted": [("vol-delete", "--pool", "default", "data")],
}


def values(*names: str) -> Callable[[str], object]:
    return lambda printed: [facts.parse_values(printed).get(name) for name in names]


PARSERS: dict[VirshCommand, Callable[[str], object]] = {
    **dict.fromkeys([POOLS, NETWORKS, ("pool-list", "--name"), ("net-list", "--name")], str.split),
    **dict.fromkeys([("list", "--name"), ("list", "--all", "--uuid"), ("domstate", "--reason", "vm")], str.split),
    **dict.fromkeys([("vol-list", "default"), ("vol-name", f"{FOLDER}/data")], str.split),
    ("dominfo", UUID): values("persistent", "managed save"),
    ("dumpxml", "vm"): description_of,
    ("domiflist", UUID): facts.parse_guest_interfaces,
    ("pool-info", "--bytes", "--pool", "default"): values("state", "persistent", "autostart"),
    ("vol-info", "--bytes", "--pool", "default", "data"): values("capacity"),
    ("net-info", "--network", "default"): values("active", "persistent", "autostart"),
    ("net-dumpxml", "--network", "default"): lambda xml: facts.parse_network("Active: yes\nPersistent: yes", xml, ""),
}


@pytest.fixture
def ask_both(tmp_path: Path) -> Callable[..., tuple[Any, Any]]:
    """Return a function that asks the real and the simulated virsh about equal hypervisors."""
    uri, hypervisor = f"test://{tmp_path}/node.xml", Hypervisor()
    disks = {"vda": hypervisor.create_volume("default", "data", GIB).path}
    hypervisor.define(Domain(uuid=UUID, name="vm", description="a & b", disks=disks, mac=MAC, network="default"))
    hypervisor.start("vm", NoGuests())

    def ask(question: Callable[[str], Awaitable[Any]], *, is_saved: bool = False) -> tuple[Any, Any]:
        # The real `virsh managedsave` sometimes waits forever for a job that has ended at once, as here.
        (tmp_path / "node.xml").write_text(SAVED_NODE if is_saved else NODE)
        if is_saved:
            run_virsh(["virsh", "--connect", uri, "managedsave", "vm"], {uri: hypervisor}, NoGuests())
        real = asyncio.run(question(uri))
        with simulated_programs(lambda: ({uri: hypervisor}, NoGuests())):
            return real, asyncio.run(question(uri))

    return ask


def parsed(replies: VirshReplies) -> dict[VirshCommand, object]:
    return {
        one: "error" if error else PARSERS.get(one, str)(replies.outputs[one]) for one, error in replies.errors.items()
    }


@pytest.mark.parametrize("change", CHANGES)
def test_a_batch_has_the_same_results_after_a_change(ask_both: Callable, change: str) -> None:
    preparation = [("pool-autostart", "default"), ("net-autostart", "default"), ("destroy", UUID), ("start", UUID)]
    real, simulated = ask_both(lambda uri: virsh_batch(uri, [*preparation, *CHANGES[change], *PARSERS]))
    assert parsed(simulated) == parsed(real)


def test_a_saved_vm_has_the_same_results(ask_both: Callable) -> None:
    commands = [("undefine", "vm"), ("dominfo", UUID), ("domstate", "vm"), ("list", "--name")]
    real, simulated = ask_both(lambda uri: virsh_batch(uri, commands), is_saved=True)
    assert parsed(simulated) == parsed(real)
    assert parsed(real)["dominfo", UUID] == ["yes", "yes"]


def test_a_live_vm_is_the_same(ask_both: Callable) -> None:
    async def read(uri: str) -> object:
        recorded = RecordedDomain(
            member="m",
            hypervisor="hv",
            uri=uri,
            uuid=UUID,
            name="vm",
            memory=512,
            vcpus=1,
            mac=MAC,
            network="default",
            bridge="",
            uploads=(f"{FOLDER}/data", f"{FOLDER}/gone"),
            volumes=(RecordedVolume("data", "default", "data"),),
        )
        vm = (await read_vms([recorded]))["m"]
        return vm.name, vm.disks, replace(vm, current=None, stored=None, reason="")

    real, simulated = ask_both(read)
    assert simulated == real


def test_an_unknown_command_is_not_answered() -> None:
    with pytest.raises(NotImplementedError, match="virsh migrate"):
        run_virsh(["virsh", "--connect", "test:///", "migrate", "vm"], {"test:///": Hypervisor()}, NoGuests())
