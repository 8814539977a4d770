"""The common name of a server certificate has no rights while the gateway is on."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.findings.findings import findings
from etcd_cluster.plan.planner import plan
from etcd_cluster.state.accounts import Accounts
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.desired_states import file_set
from tests.helpers.users import ADMIN, CALICO, ROLES, USERS, situation, without_restarts

OF_GATEWAY = copy_with(CALICO, gateway=True)
SHARED = ("etcd",) * 3


def adopted(served: tuple[str, ...], *roles: str, client=OF_GATEWAY, **observed: object):
    """The first of the served names has all rights."""
    accounts = Accounts(users={served[0]: ("root",)} | USERS, roles=ROLES | dict.fromkeys(roles, ()))
    seen, desired = situation(accounts, ADMIN, client, served=served, **observed)
    return seen, copy_with(desired, adopt="c1", known_cluster="c1")


def steps(seen, desired) -> list[str]:
    return [step.action for step in without_restarts(plan(seen, desired))]


@pytest.mark.parametrize("served", [("m1", "m2", "m3"), ("node-1", "node-2", "node-3")])
def test_the_user_of_one_member_is_deleted_before_the_restarts_that_turn_the_gateway_on(served) -> None:
    seen, desired = adopted(served)
    members = tuple(copy_with(one, file_set=file_set("gateway")) for one in desired.members)
    first, *others = steps(seen, copy_with(desired, members=members))
    assert (first, bool(others)) == (f"delete the user {served[0]}, with all permissions", True)
    assert steps(*adopted(served, client=CALICO)) == []


def test_the_user_of_a_shared_certificate_keeps_the_gateway_off_until_a_person_releases_it() -> None:
    assert "\n  etcdctl role add etcd-cluster:etcd\n" in plan(*adopted(SHARED)).message
    assert steps(*adopted(SHARED, "etcd-cluster:etcd")) == ["delete the user etcd, with all permissions"]


@pytest.mark.parametrize("served", [SHARED, ("root", "m2", "m3"), ("calico", "m2", "m3")])
def test_with_the_gateway_on_a_user_that_clients_may_need_stays_and_is_reported(served) -> None:
    seen, desired = adopted(served, has_gateway=True)
    status = build_status(seen, desired)
    assert (steps(seen, desired), status.as_desired, status.authentication.open_users) == ([], False, served[:1])
    assert "adopted_certificates replace" in str(status.preview.fix[0])
    assert f"has the permissions of {served[0]} without a password" in findings(seen, desired)[0].message


def test_the_phase_sign_ends_what_former_clients_may_have_needed() -> None:
    seen, desired = adopted(SHARED, has_gateway=True, stray_passwords=("root",))
    assert steps(seen, desired) == []
    signed = copy_with(desired, adopt="")
    assert steps(seen, signed) == ["delete the user etcd, with all permissions", "remove the password of root"]
