"""A client of the gateway keeps a password that etcd accepts, also if its host fails."""

from collections.abc import Callable
from typing import Any

import pytest

from tests.helpers.wrapping import one_line
from tests.walk import stack
from tests.walk.commands import UP, command
from tests.walk.histories import cluster, configure
from tests.walk.world import World

SetPassword = Callable[[str], None]


@pytest.fixture
def set_password(monkeypatch: pytest.MonkeyPatch) -> SetPassword:
    """Make `db` a client of the gateway. Return a function that configures its password; "" ends the gateway."""
    accounts, client_hosts, passwords = stack._accounts, stack._client_hosts, ["first"]

    def with_login(*arguments: Any) -> dict[str, Any]:
        keys = accounts(*arguments)
        if passwords[-1]:
            keys["users"][-1] |= {"gateway": True, "password": passwords[-1]}
        return keys

    def with_file(*arguments: Any) -> dict[str, Any]:
        keys = client_hosts(*arguments)
        if passwords[-1]:
            keys["declared"][-1]["files"]["password"] = passwords[-1]
        return keys

    monkeypatch.setattr(stack, "_accounts", with_login)
    monkeypatch.setattr(stack, "_client_hosts", with_file)
    return passwords.append


@pytest.fixture
def world(set_password: SetPassword) -> World:  # noqa: ARG001
    world = cluster(authentication=True, clients=("db1",))
    assert in_etcd_and_on_host(world) == ("first", "first")
    return world


def in_etcd_and_on_host(world: World) -> tuple[str, str]:
    return world.machines["m2"].data.users.passwords["db"], world.nodes["db1"].files["password"]


def test_a_new_password_closes_the_watches_that_the_previous_one_has_opened(world: World, set_password) -> None:
    set_password("second")
    done = command(world, *UP)
    assert (done.code, in_etcd_and_on_host(world)) == (0, ("second", "second"))
    assert done.progress.rpartition("s  set the password of db")[2].count("(to close open watches)") == 3


def test_etcd_and_the_host_get_the_previous_password_back_after_a_failed_check(world: World, set_password) -> None:
    set_password("second")
    configure(world, check="false")
    assert (command(world, *UP).code, in_etcd_and_on_host(world)) == (1, ("first", "first"))


@pytest.mark.parametrize("text", ["", "first second", "fi\x01rst"])
def test_the_new_password_stays_after_a_failed_check_if_the_host_had_no_usable_one(
    world: World, set_password, text: str
) -> None:
    world.nodes["db1"].files["password"] = text
    set_password("second")
    configure(world, check="false")

    failed = command(world, *UP)

    assert (failed.code, in_etcd_and_on_host(world)) == (1, ("second", "second"))
    assert "Only its password stays new, because etcd does not accept the previous one" in one_line(failed.message)


def test_a_password_is_not_removed_while_a_host_lacks_the_certificate_that_replaces_it(
    world: World, set_password
) -> None:
    world.nodes["db1"].power = "silent"
    set_password("")
    configure(world, leaf=2)

    refused = command(world, *UP)

    assert (refused.code, in_etcd_and_on_host(world)) == (3, ("first", "first"))
    assert "the password of db is not changed: db on db1 would be locked out" in one_line(refused.message)
    assert "clients.db.gateway" in refused.message
