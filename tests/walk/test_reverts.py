"""A change that passes its rollout and stops the members later is reverted without quorum."""

import pytest

from etcd_cluster.advice.actions import RevertKeys
from tests.helpers.wrapping import one_line
from tests.walk.commands import STATUS, UP, command
from tests.walk.configuration import GIB, Hardware
from tests.walk.etcd import settle, write
from tests.walk.histories import assert_leads_out, cluster, configure, killed_when
from tests.walk.world import World

EDITS = {"settings": {"settings": "fragile"}, "release": {"version": "3.6.19"}}
ALL = ("m1", "m2", "m3")


def crashed_after(edit: dict, crashing: tuple[str, ...] = ALL, **keys: object) -> World:
    world = cluster(**keys)
    configure(world, **edit)
    assert command(world, *UP).code == 0
    write(world)
    for name in crashing:
        world.machines[name].breaks_fragile = True
    settle(world)
    return world


@pytest.mark.parametrize("vms", [None, Hardware()], ids=["hosts", "VMs"])
@pytest.mark.parametrize("crashing", [ALL[1:], ALL], ids=["two", "three"])
@pytest.mark.parametrize("key", EDITS)
def test_one_run_brings_the_same_cluster_back(key: str, crashing: tuple[str, ...], vms: Hardware | None) -> None:
    world = crashed_after(EDITS[key], crashing, vms=vms)
    cluster_id, writes = world.stack.cluster_id, world.machines["m1"].data.writes
    assert not world.serving
    assert command(world, *STATUS).repairs["m2"][0].actions[0] == RevertKeys(keys=((key,),))

    configure(world, settings="plain", version="3.6.20")
    assert command(world, *UP).code == 0
    assert (world.serving, world.stack.cluster_id) == ([*ALL], cluster_id)
    assert world.machines["m2"].data.writes >= writes


def test_the_revert_ignores_pause_after_and_says_so() -> None:
    world = crashed_after(EDITS["settings"])
    configure(world, settings="plain", pause_after=1)
    assert "pause_after does not apply, because these members are down" in one_line(command(world, *UP).progress)
    assert world.serving == [*ALL]


def test_the_journal_is_named_too_if_later_edits_have_not_ended_the_crashes() -> None:
    world = crashed_after(EDITS["release"])
    configure(world, settings="faster")
    command(world, *UP)
    assert "journalctl" in "".join(map(str, command(world, *STATUS).repairs["m2"]))


def test_the_last_change_is_not_suspected_if_only_one_member_crashes() -> None:
    assert "is the cause" not in one_line(command(crashed_after(EDITS["settings"], ("m3",)), *STATUS).message)


def test_a_finished_minor_upgrade_is_not_reverted_but_leads_to_another_patch_release() -> None:
    world = crashed_after({"version": "3.7.2"})
    assert "Any release of 3.7 can read the data, but no earlier one" in one_line(command(world, *STATUS).message)
    assert_leads_out(world.copy())
    configure(world, version="3.6.20")
    assert command(world, *UP).code == 3
    assert {world.machines[name].current.release for name in ALL} == {"3.7.2"}


def test_a_member_that_was_only_stopped_does_not_get_untested_files_without_quorum() -> None:
    world = cluster()
    configure(world, settings="refused")
    assert command(world, *UP).code == 1
    world.machines["m2"].stop()
    world.machines["m3"].power = "off"
    world.machines["m3"].stop()
    settle(world)
    command(world, *UP)
    assert world.machines["m2"].current == world.machines["m2"].last_good
    assert_leads_out(world)


def test_a_rotation_is_not_cancelled_after_its_phase_sign_was_killed() -> None:
    world = cluster()
    configure(world, generation=2)
    assert command(world, *UP).code == 0
    world = killed_when(lambda later: later.machines["m1"].current != world.machines["m1"].current, world)
    configure(world, generation=1)
    assert command(world, *UP).code == 3
    assert_leads_out(world)


@pytest.mark.parametrize("is_revert", [True, False])
def test_restarts_before_a_stop_count_against_the_files_only_in_a_revert(*, is_revert: bool) -> None:
    world = crashed_after(EDITS["settings"])
    for name in ALL:
        world.machines[name].stop()
    configure(world, settings="plain" if is_revert else "refused")
    assert (command(world, *UP).code == 0) == is_revert
    assert {world.machines[name].current.settings for name in ALL} == {"plain-2" if is_revert else "fragile-2"}


@pytest.mark.parametrize("crashing", [ALL[1:], ALL], ids=["two", "three"])
def test_files_that_failed_their_rollout_stay_on_no_member_that_crashes_for_another_reason(crashing: tuple) -> None:
    world = crashed_after(EDITS["release"], ())
    configure(world, settings="refused")
    assert command(world, *UP).code == 1
    for name in crashing:
        world.machines[name].breaks_fragile = True
    settle(world)
    assert "was rolled back" in one_line(command(world, *UP).message)
    assert_leads_out(world.copy())
    for name in crashing:
        world.machines[name].breaks_fragile = False
    settle(world)
    assert world.serving == [*ALL]


def test_a_member_on_which_a_killed_run_left_failing_files_is_rolled_back_before_another_gets_them() -> None:
    world = crashed_after(EDITS["release"])
    configure(world, settings="refused")
    world = killed_when(lambda later: later.machines["m1"].current.settings == "refused-2", world)
    assert command(world, *UP).code == 1
    assert {world.machines[name].current.settings for name in ALL} == {"plain-2"}


def test_a_revert_without_quorum_does_not_lower_the_quota_below_the_database() -> None:
    world = crashed_after({"settings": "fragile", "quota": 4})
    world.cluster_of("m1").size = 3 * GIB
    configure(world, settings="plain", quota=2)
    refused = command(world, *UP)
    assert (refused.code, "the database has 3" in refused.message) == (3, True)
    assert_leads_out(world)


def test_a_revert_reaches_all_crashing_members_of_five_despite_pause_after() -> None:
    world = crashed_after(EDITS["settings"], size=5)
    configure(world, settings="plain", pause_after=1)
    assert (command(world, *UP).code, len(world.serving)) == (0, 5)
