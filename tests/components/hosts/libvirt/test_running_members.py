"""A VM that the state or the configured hypervisor does not have may still run its member."""

import asyncio

import pulumi
import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.bridge import probe
from etcd_cluster.components.hosts.libvirt import running_members
from etcd_cluster.config.parse import parse
from etcd_cluster.hypervisors.virsh import HypervisorError
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.state.recorded import LOCAL_COMMAND
from tests.components.hosts.libvirt.states import recorded_resources
from tests.components.stacks import VIRTUAL, recorded_state, virtual
from tests.helpers.desired_states import desired
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import without

SPEC = parse(VIRTUAL | {"members": virtual("m1", "m2", "m3")})
HEALTHY = confirmed()[0]


def state_without(*missing: str):
    state = recorded_resources(SPEC)
    stdin = desired(3).model_dump_json()
    state[f"urn::c-{min(SPEC.hypervisors)}"]["outputs"] = {"uri": next(iter(SPEC.hypervisors.values())).uri}
    for name in SPEC.members:
        state[f"urn::c-{name}-membership"] = {"type": LOCAL_COMMAND, "outputs": {"stdin": stdin}}
        state[f"urn::c-{name}-domain"]["outputs"]["id"] = name
    return recorded_state(resources={urn: one for urn, one in state.items() if not urn.endswith(missing)})


def unread(name: str, **facts: object) -> Observation:
    return copy_with(without(HEALTHY, name), unreachable=(Unreachable(name=name, reason="off", **facts),))


@pytest.fixture
def observed(monkeypatch: pytest.MonkeyPatch) -> list[Observation]:
    """The observations that the hosts still give. No hypervisor has a domain."""
    observations: list[Observation] = []
    monkeypatch.setattr(probe, "observe_now", lambda _: asyncio.sleep(0, observations.pop()))
    monkeypatch.setattr(running_members, "is_defined", lambda *_: asyncio.sleep(0, False))
    return observations


@pytest.mark.parametrize("observation", [HEALTHY, unread("m3", vote="votes", has_open_port=True)])
def test_no_second_vm_is_created_while_the_first_one_answers(observed: list, observation: Observation) -> None:
    observed.append(observation)
    with pytest.raises(pulumi.RunError, match=r"(?s)the VM of m3 still answers.*systemctl poweroff"):
        asyncio.run(running_members.refuse_second_vms(SPEC, state_without("m3-domain", "m3-data", "m3-root")))


def test_a_deleted_vm_is_created_again(observed: list) -> None:
    observed.append(unread("m3", vote="down"))
    asyncio.run(running_members.refuse_second_vms(SPEC, state_without("m3-domain")))
    assert observed == []


def test_no_host_is_asked_while_every_vm_is_in_its_place(observed: list) -> None:
    observed.append(HEALTHY)
    asyncio.run(running_members.refuse_second_vms(SPEC, state_without()))
    assert observed == [HEALTHY]


def test_the_vm_of_a_killed_run_is_powered_off_only_if_the_cluster_can_spare_it(observed: list) -> None:
    observed += [unread("m1", vote="down"), HEALTHY]
    asyncio.run(running_members.require_spare_member("m3", SPEC, state_without("m3-domain")))
    with pytest.raises(HypervisorError, match=r"(?s)m3 cannot be stopped.*etcd-cluster converge.*virsh .* destroy"):
        asyncio.run(running_members.require_spare_member("m3", SPEC, state_without("m3-domain")))
