"""Volumes that every account of a hypervisor can read are closed while their VMs run."""

import asyncio
import shutil

import pytest

from etcd_cluster.components.hosts.libvirt.volumes import check_volumes, private_mode_xml


@pytest.fixture
def disks(tmp_path, monkeypatch):
    """Two volumes, and fake programs for virsh, ssh and sudo."""
    made = [tmp_path / "open", tmp_path / "closed"]
    for path, mode in zip(made, (0o644, 0o600), strict=True):
        path.write_text("data")
        path.chmod(mode)
    tools = {
        "virsh": """for path in open closed; do
  mode="<permissions><mode>0$(stat -c %a $place/$path)</mode></permissions>"
  echo "<volume><key>$place/$path</key><target><path>$place/$path</path>$mode</target></volume>"
done""",
        "ssh": 'echo "$@" >$place/asked; exit 255',
        "sudo": 'shift; exec "$@"',
    }
    for name, text in tools.items():
        tool = tmp_path / "bin" / name
        tool.parent.mkdir(exist_ok=True)
        tool.write_text(f"#!/bin/sh\nplace={tmp_path}\n{text}\n")
        tool.chmod(0o755)
    for name in ("sh", "stat", "chmod", "id"):
        (tmp_path / "bin" / name).symlink_to(shutil.which(name))
    monkeypatch.setenv("PATH", f"{tmp_path}/bin")
    return made


def modes(disks):
    return [path.stat().st_mode & 0o777 for path in disks]


def test_a_new_volume_is_created_closed_if_xsltproc_is_installed(disks) -> None:
    assert private_mode_xml() is None
    xsltproc = disks[0].parent / "bin/xsltproc"
    xsltproc.write_text("#!/bin/sh\n")
    xsltproc.chmod(0o755)
    made = private_mode_xml()
    assert made
    assert '<xsl:template match="permissions/mode/text()">600<' in str(made.xslt)


def test_an_open_volume_on_this_machine_is_closed(disks, capsys) -> None:
    asyncio.run(check_volumes("qemu:///system", [str(path) for path in disks]))
    assert modes(disks) == [0o600, 0o600]
    assert capsys.readouterr().err == ""


def test_if_the_login_to_the_hypervisor_fails_the_warning_has_the_command(disks, capsys) -> None:
    asyncio.run(check_volumes("qemu+ssh://root@hv1.example/system", [str(path) for path in disks]))
    assert modes(disks) == [0o644, 0o600]
    assert "root@hv1.example" in (disks[0].parent / "asked").read_text()
    assert f"Run on the hypervisor, as root:\n  chmod 600 {disks[0]}" in capsys.readouterr().err


def test_a_shared_volume_keeps_its_mode_and_a_deleted_one_is_reported(disks, capsys) -> None:
    asyncio.run(check_volumes("qemu:///system", [str(disks[1])], [str(disks[0]), "/pool/image"]))
    assert modes(disks) == [0o644, 0o600]
    assert "cannot start without these deleted volumes: /pool/image." in capsys.readouterr().err


def test_no_volume_is_reported_as_deleted_if_virsh_finds_none(disks, capsys) -> None:
    (disks[0].parent / "bin/virsh").write_text("#!/bin/sh\nexit 1\n")
    asyncio.run(check_volumes("qemu:///system", [str(disks[1])], ["/pool/image"]))
    assert capsys.readouterr().err == ""
