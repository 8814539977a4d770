"""Edits that would delete a protected data volume."""

import asyncio
from collections.abc import Callable

import pulumi
import pytest

from etcd_cluster.advice.actions import UNPROTECT, SetKey
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.components.engine import stack_state
from etcd_cluster.components.hosts.hosts import check_before_vms
from etcd_cluster.components.hosts.libvirt.protected_volumes import refuse_deletion
from etcd_cluster.config.parse import parse
from etcd_cluster.stack import export
from etcd_cluster.stack.vms import VOLUME
from etcd_cluster.state.recorded import BEGUN_RUN
from tests.components.hosts.libvirt.states import recorded_resources
from tests.components.stacks import VIRTUAL, existing, recorded_state, virtual

NO_HYPERVISOR = {"probe": False, "preflight": {"skip": ["domain"]}, "allow": ["even_size"]}
CONFIG = VIRTUAL | NO_HYPERVISOR | {"members": virtual("m1", "m2", "m3")}
REMOVED = {"members": virtual("m1", "m2")}
LARGER = {"machine": {"data_disk": "20GiB"}}
[HYPERVISOR] = CONFIG["hypervisors"].values()
RENAMED = {
    "hypervisors": {"other": HYPERVISOR},
    "members": {name: member | {"hypervisor": "other"} for name, member in CONFIG["members"].items()},
}


@pytest.fixture
def check(monkeypatch: pytest.MonkeyPatch) -> Callable[..., None]:
    """Checks an edit. `protected` lists the members whose volumes are. With None, the state cannot be exported."""
    monkeypatch.setattr(stack_state, "own_name", lambda: "organization/project/stack")
    monkeypatch.setattr(pulumi.log, "info", lambda _: None)

    def check_edit(edit: dict, protected: str | None = "m1 m2 m3", **begun: bool) -> None:
        state = recorded_resources(parse(CONFIG)) | {"urn::c-run": {"type": BEGUN_RUN, "outputs": begun}}
        for name in CONFIG["members"]:
            volume = state[f"urn::c-{name}-data"]
            volume["outputs"] = volume["outputs"] | {"name": f"-{name}-data"}
        state[f"urn::c-{min(CONFIG['hypervisors'])}"]["outputs"] = {"uri": HYPERVISOR["uri"]}
        state["urn::c-events-m1-data"] = {"type": VOLUME, "outputs": {"name": "c-events-stamp-m1-data"}}

        def export_stack(*_: object, **__: object) -> dict:
            if protected is None:
                raise OperationError("the backend is down")
            urns = [f"urn::c-{name}-data" for name in (*protected.split(), "events-m1")]
            return {"deployment": {"resources": [{"urn": urn, "protect": urn in urns} for urn in state]}}

        monkeypatch.setattr(export, "export_stack", export_stack)
        asyncio.run(check_before_vms(parse(CONFIG | edit), recorded_state(resources=state)))

    return check_edit


@pytest.mark.parametrize(
    ("edit", "names"),
    [
        (REMOVED, "m3"),
        (REMOVED | {"machine": {"protect_data": False}}, "m3"),
        ({"members": virtual("m1", "m2") | existing("m3")}, "m3"),
        ({"members": existing("n1", "n2", "n3")}, "m1, m2, m3"),
        (LARGER, "m1, m2, m3"),
        (RENAMED, "m1, m2, m3"),
    ],
)
def test_an_edit_is_refused_until_the_volumes_are_unprotected(check, edit: dict, names: str) -> None:
    with pytest.raises(pulumi.RunError, match=rf"protected data volume of {names}\.") as refusal:
        check(edit)
    assert str(refusal.value).count("pulumi state unprotect urn::c-m") == len(names.split())
    check(edit, protected=" ".join({"m1", "m2", "m3"} - set(names.split(", "))))


def test_no_volume_is_replaced_while_a_later_one_is_protected(check) -> None:
    with pytest.raises(pulumi.RunError, match=r"volume of m3\."):
        check(LARGER, protected="m3")


@pytest.mark.parametrize(
    "edit",
    [
        {},
        {"machine": {"memory": "8GiB", "root_disk": "20GiB"}},
        {"machine": {"data_disk": "20GiB", "protect_data": False}},
    ],
)
def test_an_edit_that_pulumi_allows_needs_no_export(check, edit: dict) -> None:
    check(edit, protected=None)


def test_a_removal_is_refused_if_the_protection_cannot_be_read(check) -> None:
    with pytest.raises(pulumi.RunError, match="the backend is down"):
        check(REMOVED, protected=None)


def test_a_run_that_sets_the_protection_again_deletes_no_volume() -> None:
    deleted = {"urn::c-m3-data": "m3"}
    assert refuse_deletion(deleted, (), is_newly_set=False) is None
    refusal = refuse_deletion(deleted, (), is_newly_set=True)
    assert "protected data volume of m3" in refusal.problem
    edits = [(action.key, action.value) for action in refusal.fix[-1].actions if isinstance(action, SetKey)]
    assert edits == [(UNPROTECT.key, "false"), (UNPROTECT.key, "true")], "the other volumes end up protected"


def test_volumes_that_a_failed_run_has_unprotected_are_not_deleted_after_its_revert(check) -> None:
    check(REMOVED, protected="", protect_data=True)
    with pytest.raises(pulumi.RunError, match="protected data volume of m3"):
        check(REMOVED, protected="", protect_data=False)
