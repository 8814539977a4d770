"""Which changes of users restart the members, so that open watches end."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.preview.preview import preview
from etcd_cluster.plan.steps import Restart
from etcd_cluster.state.accounts import Accounts
from etcd_cluster.state.desired import DesiredUser
from etcd_cluster.state.observed import BrokenLink
from tests.helpers.users import ADMIN, MATCHING, ROLES, USERS, situation, with_keys


def restarts(seen, desired) -> int:
    return sum(isinstance(step, Restart) for step in plan(with_keys(seen), desired))


def test_the_need_to_restart_is_recorded_before_the_revocation_and_the_leader_restarts_last() -> None:
    seen, desired = situation(MATCHING, ADMIN)
    assert preview(with_keys(seen), desired).plan.entries == [
        "record that m1, m2, m3 must restart",
        "delete the user calico, with the permission to read and write /calico/",
        "restart m2 (to close open watches)",
        "restart m3 (to close open watches)",
        "move leadership from m1 to m2",
        "restart m1 (to close open watches)",
        "one member restarts at a time, and the cluster keeps its quorum (2 of 3)",
    ]


@pytest.mark.parametrize(
    ("access", "expected"),
    [
        ({"has_all": True}, 0),
        ({"write": ("/",)}, 0),
        ({"write": ("/calico/", "/more/")}, 0),
        ({"read": ("/calico/",)}, 0),
        ({"write": ("/calico/a/",)}, 3),
        ({"write": ("/calico0",)}, 3),
    ],
)
def test_members_restart_only_if_a_client_can_read_less(access: dict[str, object], expected: int) -> None:
    assert restarts(*situation(MATCHING, ADMIN, DesiredUser(name="calico", **access))) == expected


@pytest.mark.parametrize(("role", "expected"), [("root", 3), ("same", 0)])
def test_so_it_is_with_a_role_that_was_given_by_hand(role: str, expected: int) -> None:
    users = USERS | {"calico": (*USERS["calico"], role)}
    accounts = Accounts(users=users, roles=ROLES | {"same": ROLES["etcd-cluster:calico"]})
    assert restarts(*situation(accounts)) == expected


def test_members_restart_for_a_dropped_password_and_for_turning_authentication_on() -> None:
    assert restarts(*situation(stray_passwords=("calico",))) == restarts(*situation(is_enabled=False)) == 3


def test_a_cluster_without_keys_can_have_a_watch_as_soon_as_its_first_run_has_finished() -> None:
    seen, desired = situation(is_enabled=False)
    assert len(plan(seen, desired)) == 1
    assert isinstance(plan(seen, copy_with(desired, known_cluster="c1"))[-1], Restart)


def test_a_broken_link_stops_the_restarts_but_not_the_revocation() -> None:
    def planned(*users: DesiredUser):
        seen, desired = situation(MATCHING, *users)
        hosts = [copy_with(host, restarts_due=desired.names) for host in with_keys(seen).hosts]
        links = (BrokenLink(source="m1", target="m2", port=2380),)
        return plan(copy_with(seen.with_hosts(*hosts), broken_links=links), desired)

    assert planned(ADMIN)[0].action.startswith("delete the user calico")
    assert "m2 is not interrupted while the leader m1 has a broken link" in planned().message
