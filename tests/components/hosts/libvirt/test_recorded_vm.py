"""What a run creates on hypervisors, from the state alone."""

import pytest

from etcd_cluster.common.units import GIB
from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm
from etcd_cluster.components.stack.applied import plain_changes
from etcd_cluster.config.parse import parse
from etcd_cluster.config.values import configured_values
from etcd_cluster.environments.edits import APPLIED, configuration_record
from etcd_cluster.hypervisors.work import VmWork
from etcd_cluster.review.cautions import find_cautions
from etcd_cluster.state.recorded import LOCAL_COMMAND
from tests.components.hosts.libvirt.states import recorded_resources
from tests.components.stacks import STORED_KEY, VIRTUAL, host_key, recorded_state, virtual
from tests.helpers.program import run

HV = VIRTUAL["hypervisors"]["hv"]
CONFIG = VIRTUAL | {"members": virtual("m1"), "hypervisors": {"hv": HV, "other": HV}}
JUMP = {"address": "198.51.100.9", "host_key": host_key(9)}


def member(**keys) -> dict:
    return {"members": {"m1": CONFIG["members"]["m1"] | keys}}


def hypervisor(**keys) -> dict:
    return {"hypervisors": {"hv": HV | keys}}


@pytest.mark.parametrize(
    ("edit", "expected"),
    [
        ({}, "is_established"),
        (hypervisor(jump=JUMP), "is_established"),
        (member(memory="8GiB"), "domain is_established"),
        (hypervisor(accelerator="qemu"), "domain is_established"),
        (hypervisor(nameservers=["192.0.2.1"]), "domain is_established"),
        (member(rebuild=1), "domain root_volume is_established"),
        ({"image": VIRTUAL["image"] | {"sha256": "ef" * 32}}, "domain image root_volume is_established"),
        (member(address="192.0.2.99"), "domain reservation"),
        (hypervisor(network="other"), "domain reservation"),
        (member(hypervisor="other"), "domain image root_volume data_volume"),
    ],
)
def test_an_edit_has_this_work(edit: dict, expected: str) -> None:
    work = RecordedVm("m1", parse(CONFIG | edit), recorded_state(resources=recorded_resources(parse(CONFIG)))).work
    assert [name for name, value in vars(work).items() if value is True] == expected.split()


@pytest.mark.parametrize(
    ("disk", "configured", "refreshed", "is_kept"),
    [
        ("data", 10, 20, True),
        ("data", 20, 20, True),
        ("data", 15, 20, True),
        ("data", 30, 20, False),
        ("data", 8, 10, False),
        ("root", 10, 20, True),
        ("root", 15, 20, False),
        ("root", 8, 10, False),
    ],
)
def test_a_volume_of_10_gib_that_was_enlarged_is_kept_unless_an_edit_asks_for_another_one(
    disk: str, configured: int, refreshed: int, is_kept: bool
) -> None:
    state = recorded_resources(parse(CONFIG))
    volume = state[f"urn::c-m1-{disk}"]
    volume["outputs"] = volume["outputs"] | {"size": refreshed * GIB}
    state["urn::c-m1-membership"] = {"type": LOCAL_COMMAND, "outputs": {"triggers": ["data root cdcdcdcd-10-0"]}}
    recorded = recorded_state({APPLIED: configuration_record(configured_values(parse(CONFIG)))}, state)
    spec = parse(CONFIG | {"machine": {f"{disk}_disk": f"{configured}GiB"}})
    work = RecordedVm("m1", spec, recorded).work
    assert (work.domain, getattr(work, f"{disk}_volume")) == (not is_kept, not is_kept)
    assert any("without their data" in one for one in find_cautions(plain_changes(spec, recorded))) != is_kept


def test_a_new_stack_creates_everything() -> None:
    assert RecordedVm("m1", parse(CONFIG), recorded_state()).work == VmWork()


def test_vms_take_the_jump_host_of_their_hypervisor_and_not_that_of_existing_hosts() -> None:
    members = virtual("m1", "m2", "m3")
    members["m1"]["hypervisor"] = "other"
    del members["m1"]["mac"]
    hypervisors = {"hv": HV, "other": HV | {"jump": JUMP}}
    ssh = STORED_KEY | {"jump": JUMP | {"address": "198.51.100.8"}}
    program = run(CONFIG | {"members": members, "hypervisors": hypervisors, "ssh": ssh})
    assert "198.51.100.9" in str(program["c-m1-install"].inputs["connection"])
    assert "198.51.100." not in str(program["c-m2-install"].inputs["connection"])
    macs = [program[f"c-{name}-domain"].inputs["networkInterfaces"][0]["mac"] for name in ("m1", "m2")]
    assert macs == ["52:54:C0:00:02:0B", "52:54:00:00:00:02"]
