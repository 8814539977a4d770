"""A client of the gateway keeps a password that etcd accepts, also if its host fails."""

import pytest

from tests.helpers.wrapping import one_line
from tests.walk.commands import UP, command
from tests.walk.histories import cluster, configure
from tests.walk.world import World


@pytest.fixture
def world() -> World:
    world = cluster(authentication=True, clients=("db1",), password="first")
    assert in_etcd_and_on_host(world) == ("first", "first")
    return world


def in_etcd_and_on_host(world: World) -> tuple[str, str]:
    return world.machines["m2"].data.users.passwords["db"], world.nodes["db1"].files["password"]


def test_a_new_password_closes_the_watches_that_the_previous_one_has_opened(world: World) -> None:
    configure(world, password="second")
    done = command(world, *UP)
    assert (done.code, in_etcd_and_on_host(world)) == (0, ("second", "second"))
    assert done.progress.rpartition("s  set the password of db")[2].count("(to close open watches)") == 3


def test_etcd_and_the_host_get_the_previous_password_back_after_a_failed_check(world: World) -> None:
    configure(world, password="second")
    configure(world, check="false")
    assert (command(world, *UP).code, in_etcd_and_on_host(world)) == (1, ("first", "first"))


@pytest.mark.parametrize("text", ["", "first second", "fi\x01rst"])
def test_the_new_password_stays_after_a_failed_check_if_the_host_had_no_usable_one(world: World, text: str) -> None:
    world.nodes["db1"].files["password"] = text
    configure(world, password="second")
    configure(world, check="false")

    failed = command(world, *UP)

    assert (failed.code, in_etcd_and_on_host(world)) == (1, ("second", "second"))
    assert "Only its password stays new, because etcd does not accept the previous one" in one_line(failed.message)


def test_a_password_is_not_removed_while_a_host_lacks_the_certificate_that_replaces_it(world: World) -> None:
    world.nodes["db1"].power = "silent"
    configure(world, password="")
    configure(world, leaf=2)

    refused = command(world, *UP)

    assert (refused.code, in_etcd_and_on_host(world)) == (3, ("first", "first"))
    assert "the password of db is not changed: db on db1 would be locked out" in one_line(refused.message)
    assert "clients.db.gateway" in refused.message
