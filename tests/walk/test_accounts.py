"""Authentication meets all other features."""

import pytest

from tests.helpers.bounds import KILL_STEP
from tests.walk.commands import KILLED, STATUS, UP, command
from tests.walk.etcd import settle
from tests.walk.events import enable_by_hand, lose_state
from tests.walk.histories import add_m4, assert_leads_out, cluster, configure, delete_data, lose_host
from tests.walk.users import Users
from tests.walk.world import World

RESTORE = ("restore", "--yes", "--from", "latest")


def users_of(world: World) -> Users:
    return world.machines["m1"].data.users


def enabled_by_hand(**keys: object) -> World:
    world = cluster(**keys)
    enable_by_hand(world, "m1")
    settle(world)
    return world


@pytest.mark.slow
def test_a_run_that_turns_it_on_is_finished_wherever_it_was_killed() -> None:
    start = cluster()
    configure(start, authentication=True)
    for changes in range(0, 99, KILL_STEP):
        world = start.copy()
        if command(world, *UP, killed_after=changes).code != KILLED:
            break
        assert command(world, *UP).code == 0
        assert users_of(world).is_enabled
    assert changes > 15


def test_a_member_joins_although_a_follower_would_be_asked_first() -> None:
    world = cluster(authentication=True)
    add_m4(world)
    assert (command(world, *UP).code, world.serving) == (0, ["m1", "m2", "m3", "m4"])


def test_without_the_key_it_stays_on_and_the_tools_go_on_working() -> None:
    world = cluster(authentication=True)
    configure(world, authentication=None, settings="faster")
    assert [command(world, *line).code for line in (UP, ("backup",), RESTORE, STATUS)] == [0, 0, 0, 0]
    assert users_of(world).is_enabled


def test_the_advice_leads_out_if_a_change_has_failed_because_the_tools_are_locked_out() -> None:
    world = enabled_by_hand()
    add_m4(world)
    assert "permission denied" in command(world, *UP).message
    assert_leads_out(world)


def test_the_advice_leads_out_if_the_tools_are_locked_out_and_quorum_is_lost() -> None:
    world = enabled_by_hand()
    delete_data(world, "m1")
    delete_data(world, "m2")
    settle(world)
    assert "systemctl stop etcd" in command(world, "restore", "--yes", "--from", "m3").message
    assert_leads_out(world)


def test_a_restore_deletes_the_users_that_only_the_snapshot_has() -> None:
    world = enabled_by_hand(authentication=False)
    assert command(world, "backup").code == 0
    configure(world, authentication=True)
    assert (command(world, *UP).code, "stranger" in users_of(world).roles_of) == (0, True)
    assert "contradicts the configuration" in command(world, *RESTORE, "--disable-auth").message
    assert command(world, *RESTORE).code == 0
    assert users_of(world).passwords == {"root": "", "admin": "", "app": "", "other": "secret"}


def test_a_restore_after_a_failed_change_gives_rights_to_the_tools_of_the_last_good_file_set() -> None:
    world = cluster()
    assert command(world, "backup").code == 0
    configure(world, authentication=True, settings="refused")
    assert command(world, *UP).code == 1
    assert [command(world, *line).code for line in (RESTORE, ("backup",))] == [0, 0]
    configure(world, settings="plain")
    assert command(world, *UP).code == 0
    assert users_of(world).roles_of.keys() == {"root", "admin", "app", "other"}


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"authentication": None}, "has no key `authentication`"),
        ({"other_client": ""}, "are not in the configuration: other."),
    ],
)
def test_a_cluster_with_authentication_is_adopted_if_the_configuration_names_its_clients(
    keys: dict[str, object], message: str
) -> None:
    world = cluster(authentication=True)
    cluster_id, before = world.stack.cluster_id, users_of(world)
    lose_state(world)
    configure(world, adopt=cluster_id, **keys)
    assert message in command(world, *UP).message
    configure(world, authentication=True, other_client="read")
    assert (command(world, *UP).code, users_of(world)) == (0, before)


def test_a_restore_gives_rights_to_the_tools_of_a_member_that_a_refused_run_has_left_out() -> None:
    world = cluster()
    lose_host(world, "m2")
    members = world.configuration.members
    world.configuration = world.configuration.without("m3")._replace(authentication=True)
    settle(world)
    assert command(world, *UP, "--skip-preview").code == 3
    world.machines["m1"].stop()
    configure(world, members=members)
    settle(world)
    restored = command(world, "restore", "--yes", "--from", "m3", "--lost", "m2")
    assert (restored.code, users_of(world).is_enabled) == (0, True), restored.message
