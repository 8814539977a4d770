"""A full data volume keeps a VM from being rebuilt only if the new VM gets the same volume."""

from typing import Any

import pytest

from etcd_cluster.components.bridge import probe
from etcd_cluster.config.parse import parse
from etcd_cluster.config.values import configured_values
from etcd_cluster.environments.edits import find_edits
from etcd_cluster.review.changes import Changes
from tests.components.stacks import VIRTUAL, virtual
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed
from tests.helpers.wrapping import one_line

SIZE = 20 << 30
HYPERVISOR = VIRTUAL["hypervisors"]["hv"]
HYPERVISORS = {"hv": HYPERVISOR, "other": HYPERVISOR | {"uri": "qemu+ssh://other.example/system"}}
MEMBERS = virtual("m1", "m2", "m3")
CONFIG = VIRTUAL | {"hypervisors": HYPERVISORS, "members": MEMBERS, "machine": {"data_disk": "20GiB"}}


def with_member(name: str, **keys: object) -> dict[str, Any]:
    return {"members": MEMBERS | {name: MEMBERS[name] | keys}}


def refusal_after(edit: dict[str, Any]) -> str:
    """Return the preview's refusal of a run that rebuilds m2, whose data volume is full."""
    healthy, desired = confirmed()
    full = changed(healthy, "m2", disk_size=SIZE, disk_free=1 << 20)
    before, after = configured_values(parse(CONFIG)), configured_values(parse(CONFIG | edit))
    changes = Changes(values=after, edits=find_edits(before, after), data_sizes=dict.fromkeys(MEMBERS, SIZE))
    result = probe.ProbeResult(desired=desired, recreated=frozenset({"m2"}), observation=full)
    return one_line(probe.review_run(result, {"m2"}, (), changes).refusal or "")


@pytest.mark.parametrize(
    "edit",
    [
        with_member("m2", hypervisor="other"),
        {"hypervisors": HYPERVISORS | {"hv": HYPERVISOR | {"pool": "large"}}},
        {"machine": {"data_disk": "40GiB"}},
    ],
    ids=["another hypervisor", "another pool", "a larger volume"],
)
def test_a_vm_can_leave_a_full_volume(edit: dict[str, Any]) -> None:
    assert refusal_after(edit) == ""


@pytest.mark.parametrize(
    "edit",
    [
        with_member("m2", rebuild=1),
        with_member("m3", hypervisor="other"),
        {"hypervisors": HYPERVISORS | {"other": HYPERVISORS["other"] | {"pool": "large"}}},
    ],
    ids=["rebuild", "another VM moves", "the pool of another hypervisor"],
)
def test_a_vm_that_keeps_its_full_volume_is_not_rebuilt(edit: dict[str, Any]) -> None:
    assert "m2 cannot leave and join again" in refusal_after(edit)
