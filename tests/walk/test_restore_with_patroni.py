"""What a restore does about Patroni and other clients. The plain client of the model plays Patroni."""

import asyncio
from dataclasses import dataclass, field

import pytest

from etcd_cluster.state.restores import SnapshotClients
from etcd_cluster.workflows.restore import prepare
from tests.helpers.wrapping import one_line
from tests.walk.commands import KILLED, command
from tests.walk.configuration import CLIENT_HOSTS
from tests.walk.etcd import settle
from tests.walk.histories import cluster, lose_host
from tests.walk.hosts import Connections
from tests.walk.world import World

RESTORE = ("restore", "--yes", "--from", "m1")
SKIP = "--skip-patroni-check"
START = "it can start Patroni. Start it in this order"
HOST = CLIENT_HOSTS[-1]


@dataclass
class Outside:
    """What the model does not have."""

    snapshot: SnapshotClients = field(default_factory=lambda: SnapshotClients(patroni=("/service/orders/",)))
    runs_on: str = ""
    connected: str = ""
    closed_at_deletions: list[bool] = field(default_factory=list)


@pytest.fixture(autouse=True)
def outside(monkeypatch: pytest.MonkeyPatch) -> Outside:
    state, run_in_model = Outside(), Connections.run

    async def run(self: Connections, name: str, script, seconds: float | None = None) -> str:
        match script.name:
            case "find_patroni":
                return "4711\n" * (name == state.runs_on)
            case "clients" if state.connected:
                return f"0 0 192.0.2.1:2379 {state.connected}:5000\n"
            case "find_leases":
                return ""
            case "end_locks":
                self._run.change()
                state.closed_at_deletions.append(self._run.world.machines["m1"].closed)
                return ""
        return await run_in_model(self, name, script, seconds)

    monkeypatch.setattr(Connections, "run", run)
    monkeypatch.setattr(prepare, "read_snapshot_clients", lambda *_: asyncio.sleep(0, state.snapshot))
    return state


def assert_needs_option(world: World, reason: str, *options: str) -> None:
    refused = command(world, *RESTORE, *options)
    assert refused.code == 3
    assert reason in refused.message
    assert SKIP in refused.message
    done = command(world, *RESTORE, *options, SKIP)
    assert done.code == 0
    assert f"Warning: {reason}" in done.progress


@pytest.mark.parametrize(("login", "host"), [(f"db on {HOST}", HOST), ("m2", "m2")])
def test_a_running_patroni_stops_a_restore(outside: Outside, login: str, host: str) -> None:
    outside.runs_on = login
    assert_needs_option(cluster(3, clients=(HOST,), password="secret"), f"Patroni runs on {host}.")


def test_an_unreachable_host_does_not_block_a_restore_for_good() -> None:
    world = cluster(3, clients=(HOST,), password="secret")
    world.nodes[HOST].power = "lost"
    assert_needs_option(world, f"Not checked: the host {HOST} is unreachable")


def test_an_unknown_client_may_be_patroni(outside: Outside) -> None:
    outside.connected = "203.0.113.9"
    assert_needs_option(cluster(3), "Not checked: the connected clients at 203.0.113.9 may be Patroni")


def test_without_members_and_without_its_hosts_patroni_is_not_taken_for_stopped() -> None:
    world = cluster(3)
    lose_host(world, "m2")
    lose_host(world, "m3")
    settle(world)
    assert "patronictl pause" not in command(world, *RESTORE, "--lost", "m2,m3").message
    assert_needs_option(world, "Not checked: etcd cannot show all its clients", "--lost", "m2,m3")


def test_a_snapshot_that_cannot_be_searched_may_have_keys_of_patroni(outside: Outside) -> None:
    outside.snapshot = SnapshotClients(unread="no grep")
    outside.runs_on = "m1"
    assert_needs_option(cluster(3, clients=(HOST,), password="secret"), "Patroni runs on m1.")


def test_without_keys_of_patroni_clients_are_only_named(outside: Outside) -> None:
    outside.snapshot = SnapshotClients()
    outside.runs_on = "m1"
    outside.connected = "203.0.113.9"
    done = command(cluster(3, clients=(HOST,), password="secret"), *RESTORE)
    assert (done.code, outside.closed_at_deletions) == (0, [])
    assert f"db on {HOST}: restart it" in done.progress
    assert "the client at 203.0.113.9 (connected): restart it" in done.progress
    assert "Patroni" not in done.progress + done.message


@pytest.mark.parametrize("prefixes", [(), ("/registry/",)])
def test_kubernetes_is_named_only_if_it_may_be_a_client(outside: Outside, prefixes: tuple[str, ...]) -> None:
    outside.snapshot = SnapshotClients(kubernetes=prefixes)
    done = command(cluster(3, clients=(HOST,), password="secret"), *RESTORE)
    assert ("Kubernetes" in done.progress) == ("Kubernetes" in done.message) == bool(prefixes)


def test_new_endpoints_do_not_start_patroni() -> None:
    world = cluster(3, clients=(HOST,), password="secret", authentication=True, other_client="")
    process = world.nodes[HOST].process
    lose_host(world, "m3")
    assert f"'pulumi up' updates the endpoints of db on {HOST}" in command(world, *RESTORE, "--lost", "m3").message
    assert world.nodes[HOST].process == process


@pytest.mark.slow
def test_a_restore_that_is_killed_anywhere_ends_the_locks_only_before_a_port_opens(outside: Outside) -> None:
    before = cluster(3)
    for changes in range(99):
        world = before.copy()
        outside.closed_at_deletions.clear()
        if command(world, *RESTORE, killed_after=changes).code != KILLED:
            return
        assert START in one_line(command(world, *RESTORE).message)
        assert set(outside.closed_at_deletions) == {True}
    raise AssertionError("the restore never ends")


def test_a_begun_restore_does_not_go_on_beside_patroni_but_can_be_given_up(outside: Outside) -> None:
    world = cluster(3, authentication=True)
    for changes in range(99):
        command(world, *RESTORE, killed_after=changes)
        if world.machines["m1"].closed:
            break
    outside.runs_on = "m1"
    assert "Patroni runs on m1." in command(world, *RESTORE).message
    message = one_line(command(world, "restore", "--abort").message)
    assert START in message
    assert "These clients must log in again" in message
