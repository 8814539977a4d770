"""A client of the gateway gets its files between its rights and the start of authentication."""

from etcd_cluster.operations.plan.planner import plan
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.accounts import Accounts
from etcd_cluster.operations.state.client_hosts import ObservedClientHost, client_targets, text_digest
from etcd_cluster.operations.state.desired import Delivered, DesiredClient
from tests.operations.users import MATCHING, situation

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
    return seen.model_copy(update={"client_hosts": hosts}), desired.model_copy(update={"declared": (CLIENT,)})


def test_the_password_reaches_the_host_before_authentication_is_on() -> None:
    *_, rights, files, last = map(str, plan(*with_client(Accounts())))
    assert rights.startswith("give ")
    assert files == f"update {NAME} (ca.crt, client.crt, client.key, password, endpoints)"
    assert last == "turn authentication on"


def test_authentication_stays_off_while_an_unreachable_host_lacks_these_files() -> None:
    seen, desired = with_client(MATCHING, "no route to host")
    refusal = plan(seen, desired)
    assert isinstance(refusal, Refusal)
    assert f"authentication is not turned on: {NAME} would be locked out" in refusal.words
    machine = client_targets(desired)[NAME].machine
    had_them = Delivered(machine=machine, endpoints=(), certificate=text_digest("client.crt"), expires=None)
    assert [*map(str, plan(seen, desired.model_copy(update={"delivered": {NAME: had_them}})))] == [
        "turn authentication on"
    ]
