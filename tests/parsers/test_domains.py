"""No description of a domain or a volume causes a traceback."""

import asyncio
from unittest.mock import AsyncMock

import pytest

from etcd_cluster.components.hosts.libvirt import volumes
from etcd_cluster.components.hosts.libvirt.conflicts import macs_of
from etcd_cluster.hypervisors import drift, live
from etcd_cluster.hypervisors.domains import description_of
from etcd_cluster.hypervisors.virsh import HypervisorError
from etcd_cluster.stack.vms import RecordedDomain, RecordedVolume
from tests.parsers.mutations import assert_no_traceback
from tests.parsers.virsh import batch_of

pytestmark = pytest.mark.slow

RECORDED = RecordedDomain(
    member="m1",
    hypervisor="hv",
    uri="qemu:///system",
    uuid="1",
    name="m1-vm",
    volumes=(RecordedVolume("data", "default", "m1-data"),),
    uploads=(),
    memory=1024,
    vcpus=2,
    mac="52:54:00:00:00:01",
    network="default",
    bridge="",
)
DOMAIN = """<domain type='kvm'>
  <name>m1-vm</name>
  <description>etcd-cluster m1 of test</description>
  <memory unit='KiB'>1048576</memory>
  <vcpu>2</vcpu>
  <devices>
    <disk type='file'>
      <source file='/pool/m1-data.overlay'/>
      <backingStore><source pool='default' volume='m1-data'/></backingStore>
      <target dev='vdb'/>
    </disk>
    <interface><mac address='52:54:00:00:00:01'/><source network='default'/></interface>
  </devices>
</domain>"""
VOLUME = "<volume>\n<key>/pool/a</key>\n<target><permissions><mode>0600</mode></permissions></target>\n</volume>"
ANSWERS = {
    "list": "1",
    "pool-list": "default",
    "net-list": "default",
    "vol-path": "/pool/m1-data",
    "vol-info": "Name:  m1-data\nCapacity:  1073741824 bytes",
    "dumpxml": DOMAIN,
    "domstate": "running (booted)",
}


@pytest.mark.parametrize("verb", ["dumpxml", "vol-info", "domstate"])
def test_an_answer_about_a_vm(monkeypatch: pytest.MonkeyPatch, runner: asyncio.Runner, verb: str) -> None:
    answers = dict(ANSWERS)
    monkeypatch.setattr(live, "virsh_batch", batch_of(answers))

    def compare(text: str) -> object:
        answers[verb] = text
        vm = runner.run(live.read_vms([RECORDED]))["m1"]
        if isinstance(vm, HypervisorError):
            return None
        return drift.refuse_replacement("m1", vm), drift.discarded_changes(vm), drift.leftovers(vm)

    assert_no_traceback(compare, ANSWERS[verb], count=300 if verb == "dumpxml" else 50)


def test_the_domain_of_another_stack() -> None:
    assert_no_traceback(lambda xml: description_of(xml) and macs_of(xml), DOMAIN, HypervisorError, count=100)


def test_a_volume(monkeypatch: pytest.MonkeyPatch, runner: asyncio.Runner) -> None:
    virsh = AsyncMock()
    monkeypatch.setattr(volumes, "virsh", virsh)
    monkeypatch.setattr(volumes, "_make_private", AsyncMock())

    def check(xml: str) -> bool:
        virsh.return_value = 0, xml, ""
        runner.run(volumes.check_volumes("uri", ["/pool/a"]))
        return True

    assert_no_traceback(check, VOLUME, HypervisorError, count=100)
