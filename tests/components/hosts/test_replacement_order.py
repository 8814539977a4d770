"""Which VMs a run replaces before the others, from the state alone."""

import json

import pytest

from etcd_cluster.components.hosts.guards import urgent_vms
from etcd_cluster.config.parse import parse
from etcd_cluster.state.recorded import LOCAL_COMMAND
from etcd_cluster.state.replacement_order import replacement_order
from tests.components.hosts.libvirt.states import recorded_resources
from tests.components.stacks import VIRTUAL, existing, recorded_state, virtual

VMS = virtual("m1", "m2", "m3")
BY_NAME, LAST_FIRST = ["m1", "m2", "m3"], ["m3", "m1", "m2"]


@pytest.fixture
def state() -> dict:
    """The resources of three healthy members on VMs."""
    state = recorded_resources(parse(VIRTUAL | {"members": VMS}))
    for name in VMS:
        state[f"urn::c-{name}-domain"]["outputs"] |= {"id": f"uuid-{name}", "running": True}
        commands = {
            "lifecycle-guard": {"stdout": json.dumps({"host_identity": f"uuid-{name}"})},
            "membership": {"triggers": [f"/pool/{name}-data /pool/{name}-root cdcdcdcd-10-0"]},
        }
        for suffix, outputs in commands.items():
            state[f"urn::c-{name}-{suffix}"] = {"type": LOCAL_COMMAND, "outputs": outputs}
    return state


def order(state: dict, members: dict = VMS, **keys: object) -> list[str]:
    spec = parse(VIRTUAL | {"members": members} | keys)
    return replacement_order(spec.members, urgent_vms(spec, recorded_state(resources=state)))


def test_working_vms_get_a_new_image_by_name(state: dict) -> None:
    assert order(state, image=VIRTUAL["image"] | {"sha256": "ef" * 32}) == BY_NAME


def test_a_deleted_vm_goes_first(state: dict) -> None:
    del state["urn::c-m3-domain"]
    assert order(state) == LAST_FIRST


@pytest.mark.parametrize("domain", [{"running": False}, {"id": "new"}], ids=["stopped", "not_yet_healthy"])
def test_a_vm_that_may_not_work_goes_first(state: dict, domain: dict) -> None:
    state["urn::c-m3-domain"]["outputs"] |= domain
    assert order(state) == LAST_FIRST


@pytest.mark.parametrize("rebuild", [1, 10])
def test_a_rebuilt_vm_goes_first_until_it_has_joined(state: dict, rebuild: int) -> None:
    members = VMS | {"m3": VMS["m3"] | {"rebuild": rebuild}}
    assert order(state, members) == LAST_FIRST
    state["urn::c-m3-membership"]["outputs"]["triggers"] = [f"data root cdcdcdcd-10-{rebuild}"]
    assert order(state, members) == BY_NAME


def test_a_new_member_and_an_existing_host_keep_their_places(state: dict) -> None:
    assert order({}) == BY_NAME
    del state["urn::c-m3-domain"]
    assert order(state, virtual("m1", "m2") | existing("m3")) == BY_NAME
