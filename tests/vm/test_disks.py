"""The disks of a domain, with the real xsltproc and virt-aa-helper, but without a VM."""

import os
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest

from etcd_cluster.components.hosts.libvirt.disks import stylesheet
from tests.vm.apparmor import allowed_files
from tests.vm.dev import PROJECT

pytestmark = [pytest.mark.vm, pytest.mark.usefixtures("packages")]

# As the provider writes it, without the other devices.
DOMAIN = """\
<domain type="qemu">
  <name>m1</name><uuid>00000000-0000-4000-8000-000000000001</uuid><memory>1024</memory>
  <os><type arch="x86_64">hvm</type></os>
  <devices>
    <disk type="volume" device="disk">
      <driver name="qemu" type="qcow2"/><source pool="default" volume="root"/><target dev="vda" bus="virtio"/>
    </disk>
    <disk type="volume" device="disk">
      <driver name="qemu" type="qcow2"/><source pool="default" volume="data"/><target dev="vdb" bus="virtio"/>
    </disk>
  </devices>
</domain>
"""


@pytest.fixture(scope="module")
def packages() -> None:
    if os.geteuid() != 0 and not os.environ.get("CI"):
        pytest.skip("these tests need root")
    subprocess.run(["./lab/install"], cwd=PROJECT, check=True)


def with_paths(pool: Path, scratch: Path) -> str:
    xslt = scratch / "disks.xsl"
    xslt.write_text(stylesheet(root=f"{pool}/root", base=f"{pool}/base", data=f"{pool}/data"))
    return subprocess.run(["xsltproc", xslt, "-"], input=DOMAIN, capture_output=True, text=True, check=True).stdout


def test_the_profile_allows_the_base_volume_even_if_the_helper_cannot_read_the_root_volume(tmp_path: Path) -> None:
    for volume in ("root", "base", "data"):
        (tmp_path / volume).touch()
    assert allowed_files(DOMAIN, str(tmp_path)) == {}
    assert allowed_files(with_paths(tmp_path, tmp_path), str(tmp_path)) == {"root": "rwk", "base": "rk", "data": "rwk"}


def test_the_path_of_a_pool_stays_text(tmp_path: Path) -> None:
    pool = Path('/srv/R&D\'s <{pool}> "ü"')
    domain = ElementTree.fromstring(with_paths(pool, tmp_path))  # noqa: S314  written by this test
    files = [source.get("file") for source in domain.iter("source")]
    assert files == [f"{pool}/root", f"{pool}/base", f"{pool}/data"]
