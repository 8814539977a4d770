"""A restore starts the members with the files that have worked, unless the configuration takes back a crash."""

import pytest

from tests.walk.commands import UP, command
from tests.walk.etcd import settle
from tests.walk.histories import cluster, configure, killed_when
from tests.walk.scripts import Shell
from tests.walk.world import World

ALL = ["m1", "m2", "m3"]
RESTORE = ("restore", "--yes", "--from", "latest")


def running_settings(world: World) -> list[str]:
    return [world.machines[name].running.settings.partition("-")[0] for name in world.serving]


def with_fragile_settings() -> World:
    world = cluster()
    configure(world, settings="fragile")
    assert (command(world, *UP).code, command(world, "backup").code) == (0, 0)
    return world


def crash(world: World, names: list[str]) -> None:
    for name in names:
        world.machines[name].breaks_fragile = True
    settle(world)


def test_a_restore_uses_the_configured_files_if_they_take_back_the_change_that_crashes() -> None:
    world = with_fragile_settings()
    crash(world, ALL)
    configure(world, settings="plain")
    fragile = world.machines["m1"].current.names.settings
    world = killed_when(
        lambda now: all(fragile not in one.membership.stdin for one in now.stack.members.values()), world
    )
    assert not world.serving

    assert command(world, *RESTORE).code == 0
    assert running_settings(world) == ["plain"] * 3


@pytest.mark.parametrize("crashing", [["m2"], ALL], ids=["one", "all"])
def test_a_crash_does_not_make_a_restore_use_files_that_were_rolled_back(
    crashing: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    world = with_fragile_settings()
    configure(world, settings="refused")
    assert command(world, *UP).code == 1
    crash(world, crashing)
    replace_data = Shell._replace_data

    def end_crash(shell: Shell) -> None:
        """The previous data is the cause of the crash."""
        shell.machine.breaks_fragile = False
        replace_data(shell)

    monkeypatch.setattr(Shell, "_replace_data", end_crash)

    assert command(world, *RESTORE).code == 0
    assert running_settings(world) == ["fragile"] * 3
