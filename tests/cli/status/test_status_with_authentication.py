"""`status` compares etcd's authentication and its users with the configuration."""

from datetime import timedelta

import pytest

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.cli.status.table import wide_table
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe import inspection
from etcd_cluster.state.accounts import UNLOCK, Accounts
from etcd_cluster.state.desired import LastRunFacts
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.desired_states import file_set
from tests.helpers.users import ROLES, USERS, situation


def status_of(seen, desired, printed: str = "authentication on\n"):
    return build_status(copy_with(seen, inspections={"m1": inspection.parse_inspection(printed)}), desired)


def test_users_that_match_the_configuration_are_as_desired() -> None:
    status = status_of(*situation())
    assert status.as_desired
    assert "authentication is on\n" in wide_table(status)
    assert "watch" not in wide_table(status)


@pytest.mark.parametrize("key", [None, False])
def test_a_removed_client_that_keeps_all_keys_is_reported_unless_the_user_chose_that(*, key: bool | None) -> None:
    seen, desired = situation(is_enabled=False, authentication=key)
    periods = {"renew_clients": timedelta(), "renew_authorities": timedelta()}
    last = LastRunFacts(clients={}, client_copies={}, removed_clients=("old",), risks=(), **periods)
    shown = wide_table(status_of(seen, copy_with(desired, last_run=last), "authentication off\n"))
    assert ("these removed clients can still use all keys: old" in shown) == (key is None)


@pytest.mark.parametrize("roles", [None, (), ("nothing",)])
def test_without_the_key_a_client_that_is_denied_is_reported_with_the_way_out(roles: tuple[str, ...] | None) -> None:
    users = {"admin": ("root",)} | ({} if roles is None else {"calico": roles})
    status = status_of(*situation(Accounts(users=users, roles={"nothing": ()}), authentication=None))
    assert (status.as_desired, status.preview.fix) == (False, UNLOCK)
    assert "get 'permission denied': calico.\nIf you have the password" in wide_table(status)


def test_denied_tools_come_before_a_change_that_would_fail_without_them() -> None:
    seen, desired = situation(None, authentication=None, complaint="etcdserver: permission denied")
    members = tuple(copy_with(member, file_set=file_set("other")) for member in desired.members)
    status = status_of(seen, copy_with(desired, members=members), "authentication denied\n")
    assert (status.denied, status.preview.fix, status.authentication.enabled) == (("m1-tools",), UNLOCK, True)


def test_without_the_key_authentication_with_rights_for_every_client_is_only_reported() -> None:
    status = status_of(*situation(authentication=None))
    assert status.as_desired
    assert "authentication is on in etcd, but the configuration has no key" in wide_table(status)


@pytest.mark.parametrize(
    ("is_enabled", "message"), [(True, "on in etcd, but the configuration has it off"), (False, "off in etcd, but")]
)
def test_authentication_that_was_switched_by_hand_is_repaired_by_up(*, is_enabled: bool, message: str) -> None:
    status = status_of(*situation(is_enabled=is_enabled, authentication=not is_enabled))
    assert (status.as_desired, status.preview.fix) == (False, (fix_option(UP),))
    assert f"authentication is {message}" in wide_table(status)


def test_rights_that_were_given_by_hand_are_named() -> None:
    users = USERS | {"calico": (*USERS["calico"], "root"), "alice": ("root",)}
    status = status_of(*situation(Accounts(users=users, roles=ROLES)))
    assert (status.authentication.differing, status.authentication.other_users) == (("calico",), ("alice",))
    assert not status.as_desired
    assert "plan: revoke from calico the role root" in wide_table(status)


def test_users_that_cannot_be_read_are_not_called_right() -> None:
    status = status_of(*situation(None, complaint="context deadline exceeded"))
    assert not status.as_desired
    assert "it is not known whether authentication is on" in wide_table(status)


def test_only_the_first_of_many_other_users_are_named() -> None:
    others = {f"user{number:03}": () for number in range(500)}
    status = status_of(*situation(Accounts(users=USERS | others, roles=ROLES)))
    assert "are kept: user000, user001, user002, user003 and 496 more" in wide_table(status)
    assert len(status.authentication.other_users) == 500
