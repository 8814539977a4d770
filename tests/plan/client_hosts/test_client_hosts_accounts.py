"""A client of the gateway gets its files between its rights and the start of authentication."""

import pytest
from pydantic import SecretStr

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.client_hosts.passwords import password_notes, with_passwords_on_hosts
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.accounts import Accounts, desired_permissions
from etcd_cluster.state.client_hosts.hosts import (
    ClientRecord,
    ObservedClientHost,
    ObservedFile,
    client_targets,
    file_mode,
    text_digest,
    with_only_endpoints,
)
from etcd_cluster.state.desired import Delivered, DesiredClient
from tests.helpers.desired_states import file_set
from tests.helpers.users import ADMIN, CALICO, MATCHING, PATRONI, ROLES, USERS, situation, with_keys, without_restarts

NAME = "patroni on db1"
CLIENT = DesiredClient(
    name="patroni",
    kind="plain",
    hosts=[{"name": "db1", "login": {"address": "192.0.2.7", "user": "root", "host_key": "key"}}],
    files={name: name for name in ("ca.crt", "client.crt", "client.key", "password")},
    directory="/etc/patroni",
    timeout=1,
)


def with_client(accounts: Accounts, unreachable: str = ""):
    seen, desired = situation(accounts, is_enabled=False)
    hosts = (ObservedClientHost(name=NAME, unreachable=unreachable),)
    return copy_with(seen, client_hosts=hosts), copy_with(desired, declared=(CLIENT,))


def test_in_a_new_cluster_authentication_is_on_before_a_host_gets_its_files() -> None:
    *_, enabling, files = map(str, plan(*with_client(Accounts())))
    assert (enabling, files.partition(" (")[0]) == ("turn authentication on", f"update {NAME}")


def test_the_password_reaches_the_host_before_authentication_is_on() -> None:
    seen, desired = with_client(Accounts())
    *_, rights, files, last = map(str, without_restarts(plan(with_keys(seen), desired)))
    assert rights.startswith("give ")
    assert files == f"update {NAME} (ca.crt, client.crt, client.key, password, endpoints)"
    assert last == "turn authentication on"


def test_authentication_stays_off_while_an_unreachable_host_lacks_these_files() -> None:
    seen, desired = with_client(MATCHING, "no route to host")
    refusal = plan(seen, desired)
    assert isinstance(refusal, Refusal)
    assert f"authentication is not turned on: {NAME} would be locked out" in refusal.message
    machine = client_targets(desired)[NAME].machine
    had_them = Delivered(machine=machine, endpoints=(), certificate=text_digest("client.crt"), expires=None)
    assert [*map(str, without_restarts(plan(seen, copy_with(desired, delivered={NAME: had_them}))))] == [
        "turn authentication on"
    ]
    with_another = {NAME: copy_with(had_them, login="of another password")}
    assert plan(seen, copy_with(desired, delivered=with_another)) == refusal


def with_password(on_host: str, **observed: object):
    """The desired password is "password", and the members must restart."""
    role = "etcd-cluster:patroni"
    accounts = Accounts(users=USERS | {"patroni": (role,)}, roles=ROLES | {role: desired_permissions(PATRONI)})
    user = copy_with(PATRONI, password=SecretStr("password"))
    seen, desired = situation(accounts, ADMIN, CALICO, user, has_gateway=True, **observed)
    digests = {name: text_digest(on_host if name == "password" else name) for name in CLIENT.files}
    host = ObservedClientHost(
        name=NAME,
        files={
            name: ObservedFile(digest=one, owner=("root", "0"), mode=file_mode(name)) for name, one in digests.items()
        },
        endpoints=[member.client_url for member in desired.voters],
        record=ClientRecord(files=digests, check=text_digest("")),
    )
    members = tuple(copy_with(one, file_set=file_set("other")) for one in desired.members)
    desired = copy_with(desired, declared=(CLIENT,), members=members)
    return copy_with(seen, client_hosts=(host,)), desired


@pytest.mark.parametrize(
    ("on_host", "wrong", "place", "message"),
    [
        ("previous", ("patroni",), -1, f"set the password of patroni, then update {NAME} (password)"),
        ("previous", (), 0, f"update {NAME} (password)"),
        ("password", ("patroni",), 0, "set the password of patroni"),
    ],
)
def test_a_password_changes_after_the_restarts_unless_the_client_is_locked_out_now(
    on_host: str, wrong: tuple[str, ...], place: int, message: str
) -> None:
    steps = [*map(str, plan(*with_password(on_host, wrong_passwords=wrong)))]
    assert steps.pop(place) == message
    assert steps
    assert not [step for step in steps if "patroni" in step]


def test_no_host_gets_a_password_while_that_of_etcd_is_not_known() -> None:
    assert "the users of etcd cannot be read" in plan(*with_client(None)).message


def test_a_restore_names_the_hosts_that_have_another_password() -> None:
    seen, desired = with_password("previous")
    assert f"cannot log in: {NAME}" in password_notes(seen, with_only_endpoints(desired))[0]
    assert not password_notes(*with_password("password"))


def test_a_password_does_not_change_in_a_plan_that_does_not_deliver_it() -> None:
    seen, desired = with_password("previous", wrong_passwords=("patroni",))
    *restarts, change = plan(seen, desired)
    without_delivery = (*restarts, copy_with(change, updates=()))
    assert with_passwords_on_hosts(without_delivery, seen, desired) == tuple(restarts)
