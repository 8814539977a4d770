"""A disk gets another mount point only if nothing else needs the one that it has."""

import subprocess
from pathlib import Path

import pytest

from etcd_cluster.shell import library

ONLY_FOR_ETCD = """set -euo pipefail
HOSTS=$PWD/hosts disk=$PWD/disk
mkdir -p disk/{member,lost+found} && touch disk/snapshot.db
printf '%s\n' "# the disk at $disk" "LABEL=etcd $disk ext4 defaults 0 2" >fstab
findmnt() { echo "$disk"; }
systemctl() { echo local-fs.target etcd.service; }
"""


@pytest.mark.parametrize(
    ("change", "is_movable"),
    [
        ("", True),
        (": >fstab", False),
        ('echo "$disk/member /srv/member none bind" >>fstab', False),
        ("mkdir disk/backups", False),
        ("findmnt() { false; }", False),
        ('findmnt() { echo "$disk"; echo "$disk/member"; }', False),
        ("systemctl() { echo local-fs.target kubelet.service; }", False),
    ],
)
def test_only_a_disk_for_etcd_alone_is_movable(tmp_path: Path, change: str, *, is_movable: bool) -> None:
    text = f'{ONLY_FOR_ETCD}{change}\n{library.script_text("adoption_disk")}is_movable_disk "$disk"'
    done = subprocess.run(["bash", "-c", text], cwd=tmp_path, capture_output=True, text=True)
    assert (done.returncode == 0, done.stderr) == (is_movable, "")
