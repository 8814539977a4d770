"""When the disks of a domain get no paths. tests/vm/test_disks.py has the paths."""

import asyncio
from pathlib import Path

import pytest

from etcd_cluster.components.hosts.libvirt.disks import stylesheet, warn_of_apparmor


@pytest.mark.parametrize("volume_id", ["Vx3c1d-8Yh2-k0Qe", "/dev/zvol/tank/root", "rbd/root"])
def test_volumes_that_are_no_files_keep_their_pool_and_name(volume_id: str) -> None:
    assert stylesheet(root=volume_id, base=volume_id, data=volume_id) == ""


@pytest.mark.parametrize(
    ("model", "programs", "warns"),
    [("apparmor", ["virsh"], True), ("selinux", ["virsh"], False), ("apparmor", ["virsh", "xsltproc"], False)],
)
def test_a_missing_xsltproc_is_a_warning_only_with_apparmor(
    model: str,
    programs: list[str],
    warns: bool,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    models = "".join(f"<secmodel><model>{name}</model></secmodel>" for name in (model, "dac"))
    for program in programs:
        (tmp_path / program).write_text(f"#!/bin/sh\necho '<capabilities><host>{models}</host></capabilities>'\n")
        (tmp_path / program).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    asyncio.run(warn_of_apparmor("qemu:///system", "m1"))
    assert ("install xsltproc on this machine" in capsys.readouterr().err) == warns
