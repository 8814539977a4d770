"""The check of MAC addresses on a hypervisor before a VM is created."""

import asyncio
from pathlib import Path

import pytest

from etcd_cluster.components.hosts.libvirt.conflicts import refuse_other_stack, refuse_shared_mac
from etcd_cluster.hypervisors.virsh import HypervisorError

VIRSH = """#!/bin/bash
case "$*" in
  *list*) printf 'c-stamp-m1-vm\\nc-stamp-m2-vm\\nc-other-m3-vm\\nweb\\n' ;;
  *dumpxml*c-stamp-m2-vm)
    echo '<domain><devices><interface><mac address="52:54:00:00:00:0A"/></interface></devices></domain>' ;;
  *dumpxml*c-stamp-m1-vm) echo '<domain/>' ;;
  *) exit 9 ;;
esac
"""


def test_no_vm_is_created_if_the_vm_of_another_member_has_its_mac_address(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "virsh").write_text(VIRSH)
    (tmp_path / "virsh").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")

    def check(member: str, mac: str) -> None:
        asyncio.run(refuse_shared_mac("qemu:///system", "c-stamp", member, mac))

    check("m2", "52:54:00:00:00:0a")
    check("n2", "52:54:00:00:00:0b")
    with pytest.raises(HypervisorError, match=r"(?s)m2 has the MAC address .*previous `members`.*cannot be renamed"):
        check("n2", "52:54:00:00:00:0a")


OTHER_STACK = """#!/bin/bash
case "$*" in
  *list*--all*) printf 'c-lost-m1-vm\\nc-stopped-m1-vm\\n' ;;
  *list*) echo c-lost-m1-vm ;;
  *dumpxml*) echo '<domain><description>etcd-cluster m1 of c-lost on etcd, told as c-m1-0</description>
    <devices><interface><mac address="52:54:00:00:00:0A"/></interface></devices></domain>' ;;
esac
"""


def test_no_vm_is_created_with_the_mac_address_of_a_running_vm_of_another_stack(tmp_path, monkeypatch) -> None:
    (tmp_path / "virsh").write_text(OTHER_STACK)
    (tmp_path / "virsh").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")

    def check(prefix: str, network: str, mac: str) -> None:
        asyncio.run(refuse_other_stack("qemu:///system", prefix, "m1", network, mac))

    check("c-lost", "etcd", "52:54:00:00:00:0a")
    check("c-new", "other", "52:54:00:00:00:0a")
    check("c-new", "etcd", "52:54:00:00:00:0b")
    with pytest.raises(HypervisorError, match="the VM c-lost-m1-vm of another stack runs"):
        check("c-new", "etcd", "52:54:00:00:00:0a")
