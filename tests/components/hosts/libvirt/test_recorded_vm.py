"""What a run creates on hypervisors, from the state alone."""

import pytest

from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm
from etcd_cluster.config.parse import parse
from etcd_cluster.operations.hypervisors.work import VmWork
from tests.components.hosts.libvirt.states import recorded_state
from tests.components.stacks import VIRTUAL, host_key, memory, virtual
from tests.program import run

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
    work = RecordedVm("m1", parse(CONFIG | edit), memory(resources=recorded_state(parse(CONFIG)))).work
    assert [name for name, value in vars(work).items() if value is True] == expected.split()


def test_a_new_stack_creates_everything() -> None:
    assert RecordedVm("m1", parse(CONFIG), memory()).work == VmWork()


def test_vms_take_the_jump_host_of_their_hypervisor_and_not_that_of_existing_hosts() -> None:
    members = virtual("m1", "m2", "m3")
    members["m1"]["hypervisor"] = "other"
    del members["m1"]["mac"]
    hypervisors = {"hv": HV, "other": HV | {"jump": JUMP}}
    ssh = {"jump": JUMP | {"address": "198.51.100.8"}}
    program = run(CONFIG | {"members": members, "hypervisors": hypervisors, "ssh": ssh})
    assert "198.51.100.9" in str(program["c-m1-install"].inputs["connection"])
    assert "198.51.100." not in str(program["c-m2-install"].inputs["connection"])
    macs = [program[f"c-{name}-domain"].inputs["networkInterfaces"][0]["mac"] for name in ("m1", "m2")]
    assert macs == ["52:54:C0:00:02:0B", "52:54:00:00:00:02"]
