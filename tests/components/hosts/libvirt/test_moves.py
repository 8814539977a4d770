"""The volumes of a VM stay where they are."""

import pulumi
import pytest

from etcd_cluster.components.hosts.libvirt.moves import refuse_moved_volumes
from etcd_cluster.config.parse import parse
from tests.components.hosts.libvirt.states import recorded_resources
from tests.components.stacks import VIRTUAL, recorded_state, virtual
from tests.config.fixtures import changed

CONFIG = VIRTUAL | {"members": virtual("m1")}
HERE = VIRTUAL["hypervisors"]["hv"]
FAR = HERE | {"uri": "qemu+ssh://far.example/system"}
MOVED = {"hypervisors": {"other": FAR}, "members": {"m1": {"hypervisor": "other"}}}
OTHER_POOL = {"hypervisors": {"hv": {"pool": "fast"}}}


def check(change: dict, without: str = "") -> None:
    state = recorded_resources(parse(CONFIG))
    state["urn::c-hv"]["outputs"]["uri"] = HERE["uri"]
    state.pop(f"urn::c-{without}", None)
    refuse_moved_volumes(parse(changed(CONFIG, change)), recorded_state(resources=state))


def test_another_hypervisor_is_refused_unless_the_data_volume_is_gone() -> None:
    with pytest.raises(pulumi.RunError, match=r"members\.m1\.hypervisor hv &&"):
        check(MOVED)
    check(MOVED, without="m1-data")


def test_another_pool_is_refused_unless_there_is_no_cluster_yet() -> None:
    with pytest.raises(pulumi.RunError, match=r"hypervisors\.hv\.pool default &&"):
        check(OTHER_POOL)
    check(OTHER_POOL, without="rollout")


def test_a_hypervisor_can_get_another_name_and_a_lost_one_another_uri() -> None:
    check(MOVED | {"hypervisors": {"hv": None, "other": HERE}})
    check({"hypervisors": {"hv": FAR}})
