"""The preflight recognizes the kinds of images that distributions publish. The real tools write them."""

import subprocess

import pytest

from tests.components.stacks import VIRTUAL
from tests.hypervisors.readings import findings

pytestmark = pytest.mark.usefixtures("the_lab")  # it installs the tools
QCOW2 = "qemu-img create -q -f qcow2"


@pytest.mark.parametrize(
    ("name", "command", "expected"),
    [
        ("noble-server-cloudimg-amd64.img", f"{QCOW2} $NAME 3584M", ""),
        ("version-2", f"{QCOW2} -o compat=0.10 $NAME 2G", ""),
        ("large", f"{QCOW2} $NAME 100G", "error image"),
        ("overlay", f"{QCOW2} base 1G; {QCOW2} -b base -F qcow2 $NAME", "error image"),
        ("with-data-file", f"{QCOW2} -o data_file=data $NAME 1G", "error image"),
        (
            "encrypted",
            f"{QCOW2} --object secret,id=s,data=x -o encrypt.format=aes,encrypt.key-secret=s $NAME 1G",
            "error image",
        ),
        ("a.raw", "truncate -s 1M $NAME", "error image"),
        ("a.vmdk", "qemu-img create -q -f vmdk $NAME 1G", "error image"),
        ("a.qcow2.xz", f"{QCOW2} a.qcow2 1G; xz a.qcow2", "error image"),
        ("a.qcow2.gz", f"{QCOW2} a.qcow2 1G; gzip a.qcow2", "error image"),
        ("a.ova", f"{QCOW2} disk 1G; tar cf $NAME disk", "error image"),
        ("a.iso", "touch file; genisoimage -quiet -o $NAME file", "error image"),
        ("debian-12-nocloud-amd64.qcow2", f"{QCOW2} $NAME 2G", "warning image"),
        ("debian-12-genericcloud-arm64.qcow2", f"{QCOW2} $NAME 2G", "warning image"),
        ("Fedora-Cloud-Base-UEFI-UKI-41.x86_64.qcow2", f"{QCOW2} $NAME 5G", "warning image"),
    ],
)
def test_each_kind_of_image_works_or_is_reported(name, command, expected, tmp_path) -> None:
    subprocess.run(["sh", "-ec", command.replace("$NAME", name)], cwd=tmp_path, check=True)
    assert findings({}, {}, image=VIRTUAL["image"] | {"source": str(tmp_path / name)}) == expected
