"""A member's IDs and its rollback target are recorded only from what it really runs."""

from tests.helpers.wrapping import one_line
from tests.walk.commands import UP, command
from tests.walk.histories import cluster, configure
from tests.walk.hosts import Connections
from tests.walk.script_faults import once_before, stops


def test_files_that_a_member_has_never_run_do_not_become_its_rollback_target(monkeypatch) -> None:
    world = cluster()
    other = world.copy()
    configure(other, settings="other")
    assert command(other, *UP).code == 0
    machine, running, targets = world.machines["m2"], world.machines["m2"].running, []
    machine.current, machine.installed = other.machines["m2"].current, other.machines["m2"].installed
    # m3 is not fully recorded, so all members are recorded before the restarts.
    world.machines["m3"].initial = world.machines["m3"].initial.replace("existing", "new")
    configure(world, settings="faster")
    once_before(monkeypatch, "switch_file_set", lambda _: targets.append(machine.last_good))

    assert command(world, *UP).code == 0
    assert targets == [running]


def test_a_member_that_loses_its_cluster_token_during_the_last_check_is_not_recorded(monkeypatch) -> None:
    world = cluster()
    machine, before = world.machines["m2"], stops(world)
    machine.identity = ""
    sleep = Connections.sleep

    async def lose_token(hosts: Connections, seconds: float) -> None:
        machine.initial = ""
        await sleep(hosts, seconds)

    monkeypatch.setattr(Connections, "sleep", lose_token)

    failed = command(world, *UP)

    assert "its initial-* settings are missing" in one_line(failed.progress)
    assert (failed.code, machine.identity, stops(world)) == (3, "", before)
