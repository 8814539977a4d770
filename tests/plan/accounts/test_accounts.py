"""Where the steps for users are in a plan, and what they say."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.preview.preview import preview
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.accounts import Accounts
from etcd_cluster.state.desired import Desired, DesiredUser
from tests.helpers.desired_states import file_set
from tests.helpers.users import ADMIN, CALICO, MATCHING, PATRONI, ROLES, USERS, situation


def steps(seen, desired) -> list[str]:
    return [step.action for step in plan(seen, desired)]


def with_new_certificates(desired: Desired) -> Desired:
    members = tuple(copy_with(one, file_set=file_set(credentials="new")) for one in desired.members)
    return copy_with(desired, members=members)


def test_rights_are_given_first_and_authentication_is_turned_on_when_all_hosts_have_their_certificates() -> None:
    seen, desired = situation(Accounts(), is_enabled=False)
    assert steps(seen, with_new_certificates(desired)) == [
        "give root all permissions",
        "give admin all permissions",
        "give calico the permission to read and write /calico/",
        *(f"update {name} without a restart" for name in ("m2", "m3", "m1")),
        "turn authentication on",
    ]


def test_the_preview_lists_each_right_that_is_given_or_taken() -> None:
    changed = DesiredUser(name="calico", read=("/calico/", "/a/"), write=("/b/",))
    assert preview(*situation(MATCHING, ADMIN, changed)).steps == (
        "give calico the permission to read /a/, and to read and write /b/, "
        "then revoke from calico the permission to write /calico/"
    )


def test_a_client_that_has_left_the_configuration_is_deleted_and_a_user_that_it_never_had_stays() -> None:
    accounts = Accounts(users=USERS | {"alice": ("root",)}, roles=ROLES)
    assert steps(*situation(accounts, ADMIN)) == [
        "delete the user calico, with the permission to read and write /calico/"
    ]


def test_a_role_with_the_mark_of_this_program_never_deletes_root() -> None:
    assert steps(*situation(Accounts(users=USERS, roles=ROLES | {"etcd-cluster:root": ()}))) == []


@pytest.mark.parametrize("is_enabled", [True, False])
def test_without_the_key_nothing_is_changed(*, is_enabled: bool) -> None:
    assert steps(*situation(is_enabled=is_enabled, authentication=None)) == []


def test_turning_it_off_keeps_the_users() -> None:
    assert steps(*situation(authentication=False)) == ["turn authentication off"]
    assert steps(*situation(authentication=False, is_enabled=False)) == []


def test_no_step_has_a_password() -> None:
    planned = plan(*situation(Accounts(), ADMIN, CALICO, PATRONI, is_enabled=False))
    assert "user add --interactive=false -- patroni" in repr(planned)
    assert "s3cret" not in repr(planned)


def test_users_that_cannot_be_read_stop_no_repair_but_are_no_success() -> None:
    seen, desired = situation(None, complaint="etcdserver: request timed out")
    assert steps(seen, with_new_certificates(desired))[0] == "update m2 without a restart"
    assert "the users of etcd cannot be read: etcdserver: request timed out" in str(plan(seen, desired))


def test_authentication_is_not_turned_on_while_clients_can_have_certificates_of_an_adopted_cluster() -> None:
    seen, desired = situation(Accounts(), is_enabled=False)
    refused = plan(seen, copy_with(desired, adopt="c1", known_cluster="c1"))
    assert isinstance(refused, Refusal)
    assert "etcd-cluster:authentication false" in refused.message
