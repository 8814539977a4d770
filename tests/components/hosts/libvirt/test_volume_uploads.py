"""Volumes from files. tests/engine/hypervisors/test_libvirt.py repairs one with the real provider."""

import asyncio
from pathlib import Path

from etcd_cluster.components.hosts.libvirt import uploads
from etcd_cluster.stack.vms import VOLUME
from etcd_cluster.state.recorded import RecordedResource


def source(*others: RecordedResource, **outputs) -> uploads.VolumeSource:
    volume = RecordedResource(urn="urn::base", type=VOLUME, outputs={"name": "c-base", **outputs})
    return uploads.volume_source([volume, *others], "base", Path("dir/image"))


def test_a_failed_upload_gets_another_source_each_time() -> None:
    assert source(source="dir/image") == ("dir/./image", [])
    assert source(source="dir/./image") == ("dir/image", [])


def test_a_volume_that_is_complete_or_in_use_is_never_replaced() -> None:
    root = RecordedResource(type=VOLUME, outputs={"baseVolumeId": "/pool/c-base"})
    assert source(source="dir/image", size=9).ignored == ["source"]
    assert source(root, source="dir/image").ignored == ["source"]


def test_an_upload_that_stands_still_gets_an_advice(tmp_path: Path, monkeypatch) -> None:
    (tmp_path / "virsh").write_text("#!/bin/sh\necho 'Allocation:     2097152 bytes'\n")
    (tmp_path / "virsh").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(uploads, "SECONDS", 0)
    lines = []
    for level in ("info", "warn"):
        monkeypatch.setattr(f"pulumi.log.{level}", lambda line, **_: lines.append(line))
    asyncio.run(uploads.watch_upload("qemu:///system", "default", "base", 9 << 20))
    assert lines[0] == "uploading to qemu:///system: 2 MiB of 9 MiB"
    assert "If the pool default is full, press Ctrl-C twice" in lines[-1]
