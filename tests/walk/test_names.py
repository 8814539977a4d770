"""Clients know the members by DNS names. Each command also passes the laws of the walk."""

from collections.abc import Callable

import pytest

from tests.helpers.bounds import KILL_STEP
from tests.walk.client_hosts import working
from tests.walk.commands import KILLED, STATUS, UP, command
from tests.walk.configuration import CLIENT_HOSTS
from tests.walk.histories import add_m4, cluster, configure, delete_data, lose_host, rebuild_m1, remove_m1
from tests.walk.program import stack_file
from tests.walk.world import World

ALL = list(CLIENT_HOSTS)
RESTORE = ("restore", "--yes", "--from", "m1")


def succeed(world: World, *arguments: str) -> str:
    done = command(world, *arguments)
    assert done.code == 0, done.message
    return done.progress


def by_name(size: int = 3) -> World:
    world = cluster(size, clients=CLIENT_HOSTS, domain="a")
    succeed(world, *UP)
    return world


def names(world: World) -> set[str]:
    return {" ".join(node.names) for node in world.nodes.values()}


def processes(world: World) -> list[int]:
    return [node.process for node in world.nodes.values()]


def test_clients_get_names_after_the_certificates_and_the_plan_says_so() -> None:
    world = cluster(clients=CLIENT_HOSTS)
    configure(world, domain="a")
    progress = succeed(world, *UP)
    assert "restart m" not in progress
    [plan, *_] = [line for line in progress.splitlines() if "plan: " in line]
    assert "update db on db1 with a reload (endpoints become m1.a and m2.a and m3.a)" in plan
    assert (names(world), processes(world)) == ({"m1.a m2.a m3.a"}, [2, 2, 2])
    succeed(world, *STATUS)


@pytest.mark.slow
@pytest.mark.parametrize("keys", [{"domain": ""}, {"domain": "b", "generation": 2}], ids=str)
@pytest.mark.parametrize("is_taken_back", [False, True])
def test_no_client_is_locked_out_wherever_a_change_of_names_is_killed(keys: dict, *, is_taken_back: bool) -> None:
    start = by_name(1)
    configure(start, **keys)
    for changes in range(0, 60, KILL_STEP):
        world = start.copy()
        code = command(world, *UP, killed_after=changes).code
        assert working(world) == ALL or not world.serving
        domain = "a" if is_taken_back else keys["domain"]
        configure(world, domain=domain)
        for later in (1, 2, 4):
            copy = world.copy()
            command(copy, *UP, killed_after=later)
            assert working(copy) == ALL or not copy.serving, (changes, later)
        succeed(world, *UP)
        assert (names(world), working(world)) == ({domain and f"m1.{domain}"}, ALL)
        if code != KILLED:
            return
    pytest.fail("the change does not end")


def test_a_host_that_does_not_find_a_name_stays_as_it_is() -> None:
    world = cluster(clients=CLIENT_HOSTS)
    world.nodes["db1"].has_dns = False
    before = world.copy().nodes["db1"]
    configure(world, domain="a")
    failed = command(world, *UP)
    assert "db on db1 was not changed. On this host, m1.a has no address; m2.a" in failed.message
    assert world.nodes["db1"] == before
    configure(world, domain="")
    succeed(world, *UP)
    assert (names(world), working(world)) == ({""}, ALL)


def test_certificates_keep_the_only_names_of_an_unreachable_client() -> None:
    world = by_name()
    world.nodes["db1"].power = "silent"
    configure(world, domain="b")
    assert "cannot lose m1.a, m2.a, m3.a: db on db1 has no other endpoint" in command(world, *UP).message
    configure(world, kept_domain="a")
    succeed(world, *UP)
    assert (names(world), working(world)) == ({"m1.a m2.a m3.a", "m1.b m2.b m3.b"}, ALL)


def test_a_paused_change_gives_clients_only_the_names_that_work() -> None:
    world = cluster(clients=CLIENT_HOSTS)
    configure(world, domain="a", generation=2, quota=3, pause_after=1)
    assert "previous certificates: https://m1.a:2379, https://m3.a:2379" in succeed(world, *UP)
    assert names(world) == {"m2.a"}


@pytest.mark.parametrize("change", [rebuild_m1, remove_m1])
def test_clients_lose_the_name_of_a_member_before_it_leaves(change: Callable[[World], None]) -> None:
    world = by_name()
    change(world)
    progress = succeed(world, *UP)
    assert progress.index("s  update db on db1") < progress.index("s  remove m1")
    assert names(world) == {" ".join(f"{name}.a" for name in world.configuration.names)}


def test_the_only_member_of_an_unreachable_client_cannot_leave() -> None:
    world = by_name(1)
    world.nodes["db1"].power = "silent"
    add_m4(world)
    succeed(world, *UP)
    remove_m1(world)
    assert "m1 cannot leave: db on db1 knows no other member" in command(world, *UP).message


def test_clients_use_the_address_of_a_successor_until_its_name_leads_there(monkeypatch: pytest.MonkeyPatch) -> None:
    def with_name_of_m1(member, *more: object, keys=stack_file._member) -> dict:
        return keys(member, *more) | {"endpoint_name": f"{member.name.replace('m4', 'm1')}.a"}

    world = by_name()
    monkeypatch.setattr(stack_file, "_member", with_name_of_m1)
    monkeypatch.setattr("tests.walk.client_hosts.ClientShell._names", lambda _: "m1.a closed 192.0.2.1")
    add_m4(world)
    remove_m1(world)
    assert "m1.a is 192.0.2.1, where port 2379 does not answer" in command(world, *UP).message
    assert (world.serving, names(world)) == (["m2", "m3", "m4"], {"m2.a m3.a"})


def test_a_repair_and_an_unreachable_member_change_no_client() -> None:
    world = by_name()
    before = processes(world)
    delete_data(world)
    succeed(world, *UP)
    lose_host(world, "m3")
    command(world, *UP)
    assert processes(world) == before


def test_names_outlast_a_rotation_and_a_restore_without_a_member() -> None:
    world = by_name()
    configure(world, generation=2)
    for _ in range(4):
        succeed(world, *UP)
        assert (names(world), working(world)) == ({"m1.a m2.a m3.a"}, ALL)
    lose_host(world, "m3")
    succeed(world, *RESTORE, "--lost", "m3")
    assert (names(world), working(world)) == ({"m1.a m2.a"}, ALL)


def test_a_restore_after_a_failed_change_gives_no_name_that_the_members_lack() -> None:
    world = cluster(clients=CLIENT_HOSTS)
    configure(world, domain="a", settings="refused")
    assert command(world, *UP).code != 0
    succeed(world, *RESTORE)
    assert (names(world), working(world)) == ({""}, ALL)
