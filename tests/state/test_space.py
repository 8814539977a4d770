"""What `status` says about the size of the database."""

import pytest

from etcd_cluster.cli.status.table import status_table
from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.desired import DesiredPreflight
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed
from tests.helpers.symptoms import crashed, with_status


@pytest.mark.parametrize(("size", "warned"), [((80 << 20) - 1, False), (80 << 20, True)])
def test_a_database_gets_a_warning_from_80_percent_of_its_quota_on(size, warned):
    seen, desired = confirmed()
    desired = copy_with(desired, preflight=DesiredPreflight(quota=100 << 20))
    status = build_status(with_status(seen, "m2", db_size=size), desired)
    assert (
        "warning: the database of m2 uses 80 MiB, which is 80 % of settings.quota" in status_table(status)
    ) == warned
    assert ("free-space --stack s" in status_table(status)) == warned
    assert status.as_desired


def test_a_member_that_defragments_is_not_taken_for_a_broken_one():
    seen, desired = confirmed()
    seen = changed(seen, "m2", status=None, entries=None, defragmenting=True)
    printed = status_table(build_status(seen, desired))
    assert "m2: etcd is defragmenting its database" in printed
    assert "\nWait until the defragmentation ends." in printed


@pytest.mark.parametrize(("disk", "free", "warned"), [(1000, 99, True), (1000, 100, False), (100_000, 200, False)])
def test_a_nearly_full_disk_gets_a_warning_unless_it_still_has_room_for_twice_the_quota(disk, free, warned):
    seen, desired = confirmed()
    desired = copy_with(desired, preflight=DesiredPreflight(quota=100 << 20))
    text = status_table(build_status(changed(seen, "m2", disk_size=disk << 20, disk_free=free << 20), desired))
    assert (f"warning: m2: only {free} MiB of {disk} MiB are free" in text) == warned


@pytest.mark.parametrize(
    ("inodes", "free", "warned"), [(1000, 99, True), (1000, 100, False), (10**7, 10**4, False), (0, 0, False)]
)
def test_few_free_inodes_get_a_warning_unless_the_file_system_has_no_limit(inodes, free, warned):
    seen, desired = confirmed()
    status = build_status(changed(seen, "m2", inodes=inodes, free_inodes=free), desired)
    assert (f"warning: m2: only {free} of {inodes} inodes are free" in status_table(status)) == warned
    assert status.has_warning == warned


@pytest.mark.parametrize(("free", "message"), [(2 << 30, "has no free inodes"), (1 << 20, "is full (1 MiB free)")])
def test_a_disk_with_free_space_is_not_called_full(free, message):
    seen = changed(crashed("fatal: no space left on device"), "m3", inodes=1000, free_inodes=0, disk_free=free)
    status = build_status(seen, confirmed()[1])
    assert message in status.members[2].health
    assert status_table(status).count("du --inodes") == 1
