"""An unfinished `pulumi destroy` is recognized from the resources that it has left."""

import pytest

from etcd_cluster.state.destroy import destroy_stage
from etcd_cluster.state.recorded import LastRun, RecordedResource

FINISHED = LastRun(cluster_id="c1", etcd_cluster_version="0.8.0")
IN_ORDER_OF_DELETION = {
    "c-machine.protect_data": "",
    "c-client-files": "",
    "c-rollout": "",
    "c-m2-data": "",
    "c-m1-vacate": "",
    "c-peer-authority-g1-key": "",
    "c-m2": "etcd:hosts:Machine",
    "c-m1": "etcd:hosts:Existing",
    "c-peer-authority-g1": "etcd:pki:Authority",
    "c-hosts": "",
}
NAMES = list(IN_ORDER_OF_DELETION)


def stage(*deleted: str, last: LastRun = FINISHED) -> str:
    kept = {name: kind for name, kind in IN_ORDER_OF_DELETION.items() if name not in deleted}
    return destroy_stage([RecordedResource(urn=f"urn::{name}", type=kind) for name, kind in kept.items()], "c", last)


def test_each_point_of_a_destroy_has_its_stage() -> None:
    stages = [stage(*NAMES[:count]) for count in range(len(NAMES) + 1)]
    assert stages == ["", "", *["reversible"] * 2, *["irreversible"] * 6, ""]


@pytest.mark.parametrize("lost", ["c-m2-data", "c-m1-vacate", "c-peer-authority-g1-key"])
def test_it_cannot_be_undone_without_a_ca_or_a_member(lost: str) -> None:
    assert stage("c-client-files", lost) == "irreversible"


def test_a_first_run_that_has_failed_is_no_destroy() -> None:
    assert stage("c-client-files", "c-rollout", last=LastRun()) == ""


def test_a_deleted_volume_alone_is_no_destroy() -> None:
    assert stage("c-m2-data") == ""


def test_the_first_release_is_recognized_by_its_rollout() -> None:
    first = LastRun(cluster_id="c1")
    assert stage("c-client-files", last=first) == ""
    assert stage("c-client-files", "c-rollout", last=first) == "reversible"
