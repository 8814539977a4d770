"""Commands for one member get the current values from the stack."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.stack.roster import is_vm_deleted, read_member_roster, with_newest_state
from etcd_cluster.state.recorded import COMPONENT, LOCAL_COMMAND, RecordedResource, exported_resources
from tests.helpers.desired_states import desired
from tests.stack.exports import exported, only, through


def resources(*arguments):
    return exported_resources(exported(*arguments))


def test_a_leaving_member_gets_the_current_logins_of_the_other_members(monkeypatch) -> None:
    state = exported(through(only(desired(4), "m1", "m2", "m4"), "new"))
    monkeypatch.setattr("etcd_cluster.stack.export.export_stack", lambda *_, **__: state)
    monkeypatch.setattr("etcd_cluster.stack.roster.read_current_spec", lambda _: None)
    now, notes = read_member_roster(desired(3), "m3")
    assert [(target.name, target.host.user) for target in now.members] == [
        ("m1", "new"),
        ("m2", "new"),
        ("m3", "root"),
        ("m4", "new"),
    ]
    assert (now.known_cluster, notes.newcomers) == ("c1", ("m4",))


def test_a_vm_keeps_its_user_until_it_is_replaced() -> None:
    vms = copy_with(desired(4), members=tuple(copy_with(one, data_volume=True) for one in desired(4).members))
    edited = through(vms, "new")
    shutdowns = [
        RecordedResource(
            urn=f"urn::c-{name}-lifecycle-shutdown",
            type=LOCAL_COMMAND,
            inputs={"stdin": only(state, name).model_dump_json()},
            pendingReplacement=name == "m4",
        )
        for name, state in (("m1", edited), ("m2", vms), ("m3", vms), ("m4", vms))
    ]

    now = with_newest_state(only(vms, "m2"), "m2", [*resources(edited), *shutdowns])

    assert [now.target(name).host.user for name in vms.names] == ["new", "root", "root", "new"]


def test_commands_with_only_their_own_member_get_the_other_members() -> None:
    now = with_newest_state(only(desired(3), "m2"), "m2", resources(through(desired(4), "new")))
    assert sorted((target.name, target.host.user) for target in now.members) == [(f"m{n}", "new") for n in (1, 2, 3, 4)]
    alone = only(desired(3), "m2")
    assert with_newest_state(alone, "m2", resources(None)) == alone


def test_a_deleted_machine_does_not_get_the_login_of_a_new_machine_at_its_address() -> None:
    newest = through(desired(3), "new")
    reinstalled = copy_with(newest.members[1].host, host_key="ssh-ed25519 BBBB")
    members = (newest.members[0], copy_with(newest.members[1], host=reinstalled), newest.members[2])
    told = resources(copy_with(newest, members=members))
    assert with_newest_state(desired(3), "m2", told).target("m2") == desired(3).target("m2")
    assert with_newest_state(desired(3), "m1", told).target("m2").host == reinstalled


def test_a_vm_that_is_not_in_the_state_any_more_is_gone() -> None:
    own = copy_with(desired(1).members[0], host_identity="uuid", data_volume=True)
    assert not is_vm_deleted(own, resources(None, "uuid"))
    assert is_vm_deleted(own, resources(None, "another"))
    assert not is_vm_deleted(own, resources(None)), "the state has no resources with IDs"
    assert not is_vm_deleted(desired(1).members[0], resources(None, "another")), (
        "existing hosts are not resources of the stack"
    )


def test_a_host_is_in_the_roster_once_although_a_refused_run_has_recorded_another_name_for_it() -> None:
    renamed = only(desired(3), "m1", "m3").with_members([copy_with(desired(3).target("m2"), name="x2")])
    assert with_newest_state(renamed, "x2", resources(desired(3))).names == ("m1", "m3", "x2")
    assert with_newest_state(renamed, "m1", resources(desired(3))).names == ("m1", "m3", "m2")


@pytest.mark.parametrize("is_in_program", [True, False])
def test_the_id_in_the_component_alone_does_not_keep_a_cluster_that_a_program_has_dropped(is_in_program: bool) -> None:
    alone = copy_with(only(desired(3), "m2"), by_name=is_in_program, known_cluster="")
    component = RecordedResource(urn="urn::c", type=COMPONENT, outputs={"name": "c", "cluster_id": "c1"})
    assert with_newest_state(alone, "m2", [component]).known_cluster == ""
