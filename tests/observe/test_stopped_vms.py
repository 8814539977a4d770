"""A VM that stops after its health check. tests/vm/test_touched_volumes.py fills a real pool."""

import asyncio
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from etcd_cluster.advice.actions import AGAIN, Local
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.hypervisors import causes, live
from etcd_cluster.observe.vms import without_stopped_vms
from etcd_cluster.state.inspection import Inspection
from etcd_cluster.state.vms import VmState
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.generated_observations import confirmed

HEALTHY, ON_HOSTS = confirmed()
ON_VMS = copy_with(ON_HOSTS, members=tuple(copy_with(member, data_volume=True) for member in ON_HOSTS.members))
PAUSED = VmState(description="its VM is paused (I/O error)", has_data=True, actions=(Local(command="virsh resume m2"),))
RUNNING = VmState(description="its VM is running", has_data=True, alternatives=(fix_option(AGAIN),))


@pytest.mark.parametrize(
    ("problem", "state", "healthy"), [("timed out", PAUSED, 2), ("timed out", RUNNING, 3), ("", PAUSED, 3)]
)
def test_libvirt_is_asked_only_after_a_failed_inspection(monkeypatch, problem: str, state: VmState, healthy) -> None:
    read_vms = AsyncMock(return_value={"m2": Mock(spec=live.LiveVm)})
    monkeypatch.setattr(live, "read_recorded_domains", lambda _: {"m2": SimpleNamespace(uuid="1")})
    monkeypatch.setattr(live, "read_vms", read_vms)
    monkeypatch.setattr(causes, "vm_state", lambda _: state)
    inspections = {"m1": Inspection(), "m2": Inspection(problem=problem), "m3": Inspection()}
    observation = asyncio.run(without_stopped_vms(copy_with(HEALTHY, inspections=inspections), ON_VMS))
    status = build_status(observation, ON_VMS)
    assert f"{healthy} of 3 members healthy" in status.state
    assert ("virsh resume m2" in status.preview.advice) == (healthy == 2)
    assert read_vms.called == bool(problem)
