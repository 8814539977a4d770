"""When a member of a restore cannot keep its last good file set."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.restore.file_sets import with_healthy_file_sets
from etcd_cluster.plan.restore.snapshot import refuse_later_data
from etcd_cluster.state.desired import FileSet
from etcd_cluster.state.restores import LastGood
from tests.helpers.desired_states import desired, etcd, file_set
from tests.helpers.generated_observations import confirmed

CONFIGURED = file_set("faster", release="3.7.3", credentials="of the next phase")
URLS = f"{etcd('m1').peer_url} {etcd('m1').client_url}"


def chosen(snapshot_minor: str = "3.6", **changes: object) -> FileSet:
    last_good = copy_with(LastGood(file_set=file_set(), configuration=URLS, expires=1e12), **changes)
    [target] = with_healthy_file_sets(confirmed()[0], desired(1, CONFIGURED), {"m1": last_good}, snapshot_minor).members
    return target.file_set


@pytest.mark.parametrize("snapshot_minor", ["", "3.6"])
def test_release_settings_and_credentials_stay_those_that_were_healthy(snapshot_minor: str) -> None:
    assert chosen(snapshot_minor) == file_set()


def test_expired_certificates_are_not_used() -> None:
    assert chosen(expires=-1) == CONFIGURED


def test_a_file_set_for_another_address_is_not_used() -> None:
    assert chosen(configuration=URLS.replace("192.0.2.1", "192.0.2.11")) == CONFIGURED


def test_a_release_that_cannot_read_the_snapshot_is_not_used() -> None:
    assert chosen("3.7") == CONFIGURED


def test_only_data_of_a_later_minor_version_are_refused() -> None:
    assert [refuse_later_data(minor, desired(3), has_quorum=True) for minor in ("", "3.6")] == [None, None]
    assert "has data of etcd 3.7, and this cluster runs etcd 3.6.16," in str(
        refuse_later_data("3.7", desired(3), has_quorum=True)
    )
