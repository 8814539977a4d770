"""What a run says about a VM that does not boot."""

import asyncio
from pathlib import Path
from types import SimpleNamespace

import pytest

from etcd_cluster.components.hosts.libvirt.boot_report import emulation_fix
from etcd_cluster.hypervisors import console


@pytest.mark.parametrize(
    ("accelerator", "last_line", "is_advised"),
    [
        ("kvm", "Loading initial ramdisk ...", True),
        ("kvm", "cloud-init[412]: no network", False),
        ("qemu", "Loading initial ramdisk ...", False),
    ],
)
def test_emulation_is_advised_for_a_guest_that_hangs_under_kvm(
    monkeypatch: pytest.MonkeyPatch, accelerator: str, last_line: str, is_advised: bool
) -> None:
    async def virsh_batch(_: str, commands: list[tuple[str, ...]]) -> SimpleNamespace:
        [download] = [command for command in commands if command[0] == "vol-download"]
        await asyncio.to_thread(Path(download[-1]).write_text, last_line)
        return SimpleNamespace(output=lambda _: "running (booted)")

    monkeypatch.setattr(console, "virsh_batch", virsh_batch)
    text = asyncio.run(console.describe_vm("qemu:///system", "vm", emulation_fix("hv", accelerator)))
    assert ("hypervisors.hv.accelerator qemu" in text) == is_advised
