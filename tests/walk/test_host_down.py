"""While a host is off and the others have quorum, everything goes on that needs no restart."""

from tests.walk.commands import STATUS, UP, command
from tests.walk.etcd import settle
from tests.walk.events import bring_back
from tests.walk.histories import assert_leads_out, cluster, configure, fill_database, killed_when
from tests.walk.world import Shift, World


def without_m3(world: World) -> World:
    world.machines["m3"].power = "off"
    world.machines["m3"].stop()
    settle(world)
    return world


def full_without_m3(size: int = 3) -> World:
    world = cluster(size)
    fill_database(world)
    return without_m3(world)


def renewed(world: World) -> list[str]:
    return [name for name in world.configuration.names if "leaf1" in world.machines[name].current.credentials]


def up_with_m3(world: World) -> None:
    bring_back(world.machines["m3"])
    settle(world)
    assert command(world, *UP).code == 0


def test_a_renewal_reaches_the_others_and_the_next_run_reaches_the_host() -> None:
    world = without_m3(cluster())
    configure(world, renewals=1)
    done = command(world, *UP)
    assert (done.code, renewed(world)) == (0, ["m1", "m2"])
    assert "were skipped: m3: no route to host" in done.progress
    assert (command(world, *STATUS).code, command(world, "converge").code) == (4, 3)
    up_with_m3(world)
    assert (renewed(world), command(world, *STATUS).code) == (["m1", "m2", "m3"], 0)


def test_a_killed_renewal_is_finished_without_the_host() -> None:
    world = without_m3(cluster())
    configure(world, renewals=1)
    world = killed_when(renewed, world)
    assert (command(world, *UP).code, renewed(world)) == (0, ["m1", "m2"])


def test_rights_change() -> None:
    world = without_m3(cluster(authentication=True))
    configure(world, other_client="write")
    assert command(world, *UP).code == 0
    assert world.machines["m1"].data.users.rights("other") == {"readwrite /other/"}


def test_a_restart_waits_even_with_consent_while_the_cluster_accepts_writes() -> None:
    world = without_m3(cluster())
    configure(world, settings="faster")
    assert "the change waits, because it restarts members" in command(world, *UP).message
    assert command(world, "converge", "--allow-interruption").code == 3


def test_no_phase_of_a_rotation_ends() -> None:
    world = cluster()
    configure(world, generation=2)
    for before, after in (("trust", "sign"), ("sign", "check")):
        if before == "trust":
            assert command(world, *UP).code == 0
        assert (command(without_m3(world), *UP).code, world.stack.completed.phase) == (0, before)
        up_with_m3(world)
        assert world.stack.completed.phase == after
    previous = {name: machine.last_good for name, machine in world.machines.items()}
    world = killed_when(lambda now: all(now.machines[name].last_good != previous[name] for name in now.serving), world)
    assert (command(without_m3(world.copy()), *UP).code, world.stack.completed.phase) == (3, "check")
    world.shifts = (Shift(0, "m3", "closes connections"),)  # after the program has chosen the phase
    assert "cannot finish without m3" in command(world, *UP).message
    assert_leads_out(world)


def test_free_space_is_offered_with_its_cost_and_ends_the_outage() -> None:
    world = full_without_m3()
    refused = command(world, "free-space")
    assert (refused.code, world.serving) == (3, [])
    assert "All clients, also readers, may get no answer" in refused.message
    assert command(world, *STATUS).fix[-1] == refused.fix[-1]
    assert (command(world, *refused.fix[-1].actions[0].arguments).code, world.serving) == (0, ["m1", "m2"])


def test_free_space_needs_no_consent_if_the_others_keep_their_quorum() -> None:
    world = full_without_m3(5)
    assert (command(world, "free-space").code, len(world.serving)) == (0, 4)


def test_a_larger_quota_is_offered_with_its_cost_and_ends_the_outage() -> None:
    world = full_without_m3()
    configure(world, quota=4)
    refused = command(world, *UP)
    assert (refused.code, world.serving) == (3, [])
    assert (command(world, *refused.fix[-1].actions[0].arguments).code, world.serving) == (0, ["m1", "m2"])
    up_with_m3(world)
    assert len(world.serving) == 3


def test_up_fails_without_quorum_also_if_nothing_has_changed() -> None:
    world = cluster()
    for count, name in enumerate(("m3", "m2", "m1")):
        world.machines[name].power = "off"
        world.machines[name].stop()
        settle(world)
        assert bool(command(world, *UP).code) == (count > 0)
    assert_leads_out(world)


def test_up_enables_members_that_no_boot_would_start() -> None:
    world = cluster()
    world.machines["m1"].enabled = world.machines["m2"].enabled = False
    assert command(world, *STATUS).code == 4
    assert command(world, *UP).code == 0
    assert command(world, *STATUS).code == 0
