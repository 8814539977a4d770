"""Commands for one member get the current values from the stack."""

import json

from etcd_cluster.operations.stack.refresh import with_newest_state
from etcd_cluster.operations.state.desired import Desired
from tests.operations.targets import desired


def exported(newest: Desired | None, *identities: str) -> dict[str, object]:
    """The output of `pulumi stack export` with these machines, and with a rollout that has this desired state."""
    machines: list[dict[str, object]] = [{"urn": f"urn:pulumi:s::p::domain::{one}", "id": one} for one in identities]
    rollout = {
        "type": "command:local:Command",
        "urn": "urn:pulumi:s::etcd-cluster::etcd:cluster:Cluster$command:local:Command::c-rollout",
        "inputs": {"stdin": newest.model_dump_json() if newest else ""},
        "outputs": {"stdout": json.dumps({"cluster_id": "c1"})},
    }
    return {"deployment": {"resources": [*machines, *([rollout] if newest else [])]}}


def through(wanted: Desired, user: str) -> Desired:
    """The same with another SSH user for all hosts."""
    members = [w.model_copy(update={"host": w.host.model_copy(update={"user": user})}) for w in wanted.members]
    return wanted.model_copy(update={"members": tuple(members)})


def only(wanted: Desired, *names: str) -> Desired:
    return wanted.model_copy(update={"members": tuple(wanted.target(name) for name in names)})


def test_a_leaving_member_gets_the_current_logins_of_the_other_members() -> None:
    now = with_newest_state(desired(3), "m3", exported(through(only(desired(4), "m1", "m2", "m4"), "new")), whole=False)
    assert [(target.name, target.host.user) for target in now.members] == [("m1", "new"), ("m2", "new"), ("m3", "root")]
    assert now.known_cluster == "c1"


def test_commands_with_only_their_own_member_get_the_other_members() -> None:
    now = with_newest_state(only(desired(3), "m2"), "m2", exported(through(desired(4), "new")), whole=True)
    assert sorted((target.name, target.host.user) for target in now.members) == [(f"m{n}", "new") for n in (1, 2, 3, 4)]
    alone = only(desired(3), "m2")
    assert with_newest_state(alone, "m2", exported(None), whole=True) == alone


def test_a_deleted_machine_does_not_get_the_login_of_a_new_machine_at_its_address() -> None:
    newest = through(desired(3), "new")
    reinstalled = newest.members[1].host.model_copy(update={"host_key": "ssh-ed25519 BBBB"})
    members = (newest.members[0], newest.members[1].model_copy(update={"host": reinstalled}), newest.members[2])
    told = exported(newest.model_copy(update={"members": members}))
    assert with_newest_state(desired(3), "m2", told, whole=False).target("m2") == desired(3).target("m2")
    assert with_newest_state(desired(3), "m1", told, whole=False).target("m2").host == reinstalled


def test_a_vm_that_is_not_in_the_state_any_more_is_gone() -> None:
    own = desired(1).members[0].model_copy(update={"host_identity": "uuid", "data_volume": True})
    alone = desired(1).model_copy(update={"members": (own,)})
    assert not with_newest_state(alone, "m1", exported(None, "uuid"), whole=True).vm_deleted
    assert with_newest_state(alone, "m1", exported(None, "another"), whole=True).vm_deleted
    assert not with_newest_state(alone, "m1", exported(None), whole=True).vm_deleted, (
        "the state has no resources with IDs"
    )
    assert not with_newest_state(desired(1), "m1", exported(None, "another"), whole=True).vm_deleted, (
        "existing hosts are not resources of the stack"
    )
