"""When the disks of a domain get no paths. tests/vm/test_disks.py has the paths."""

import pytest

from etcd_cluster.components.hosts.libvirt.disks import stylesheet


@pytest.mark.parametrize("volume_id", ["Vx3c1d-8Yh2-k0Qe", "/dev/zvol/tank/root", "rbd/root"])
def test_volumes_that_are_no_files_keep_their_pool_and_name(volume_id: str) -> None:
    assert stylesheet(root=volume_id, base=volume_id, data=volume_id) == ""
