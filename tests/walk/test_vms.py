"""Members on VMs, which Pulumi replaces in turn."""

import re

import pytest

from etcd_cluster.workflows.members import guard, shutdown
from tests.helpers.bounds import KILL_STEP, bound
from tests.walk.administrator import lead_out
from tests.walk.client_hosts import working
from tests.walk.commands import KILLED, STATUS, UP, command
from tests.walk.configuration import CLIENT_HOSTS, Declared, Hardware
from tests.walk.etcd import settle
from tests.walk.events import enable_by_hand
from tests.walk.histories import (
    add_m4,
    assert_leads_out,
    cluster,
    configure,
    killed_when,
    lose_host,
    rebuild_m1,
    remove_m1,
)
from tests.walk.laws import DESTROY, BrokenLawError
from tests.walk.world import Machine, World

ALL = ["m1", "m2", "m3"]
NEW_IMAGE, RESIZED = Hardware(image=2), Hardware(memory=2)


@pytest.fixture
def world() -> World:
    return cluster(vms=Hardware())


def refresh(world: World) -> None:
    assert command(world, "pulumi", "refresh").code == 0


def replaced_by_up(world: World) -> tuple[list[str], list[str]]:
    """Who gets another VM, and who becomes another member."""
    before, previous = world.copy(), {vm.domain for vm in world.stack.vms.values()}
    assert command(world, *UP).code == 0
    assert world.serving == ALL
    return (
        [name for name in ALL if world.stack.vms[name].domain not in previous],
        [name for name in ALL if world.cluster_of(name).entries[name] != before.cluster_of("m3").entries[name]],
    )


def test_a_run_without_changes_leaves_the_state_as_it_is(world: World) -> None:
    assert replaced_by_up(world) == ([], [])  # the stack's outputs now say that nothing was done
    before = world.copy()
    assert replaced_by_up(world) == ([], [])
    assert world.stack == before.stack


def test_resized_vms_keep_their_members(world: World) -> None:
    configure(world, vms=RESIZED)
    assert replaced_by_up(world) == (ALL, [])


def test_a_rebuilt_vm_keeps_the_previous_data_on_its_volume(world: World) -> None:
    previous = world.machines["m1"].data
    rebuild_m1(world)
    assert replaced_by_up(world) == (["m1"], ["m1"])
    assert world.machines["m1"].archived == (previous,)


def test_with_a_new_image_a_vm_stops_only_after_the_guard_of_the_one_before(world: World) -> None:
    configure(world, vms=NEW_IMAGE)
    progress = command(world, *UP, "--skip-preview").progress
    found = re.findall(r"stop m\d$|m\d is a member|m\d and all members", progress, re.MULTILINE)
    turns = [(f"stop {name}", f"{name} is a member", f"{name} and all members") for name in ALL]
    assert list(dict.fromkeys(found)) == [message for turn in turns for message in turn]


def test_only_the_guard_keeps_a_deleted_vm_from_being_created_before_its_turn(monkeypatch: pytest.MonkeyPatch) -> None:
    def is_m3_created_before_m2_serves() -> bool:
        outcome = command(
            world.copy(), *UP, killed_when=lambda now: now.machines["m3"].has_power and not now.serves("m2")
        )
        return outcome.code == KILLED

    world = cluster(5, vms=Hardware())
    world.machines |= {name: Machine(power="lost") for name in ("m2", "m3")}
    settle(world)
    refresh(world)
    assert not is_m3_created_before_m2_serves()
    monkeypatch.setattr(guard, "awaited_issues", lambda *_, **__: ())
    assert is_m3_created_before_m2_serves()


def test_without_a_probe_shutdown_keeps_a_vm_that_the_quorum_needs(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    configure(world, probe=False)
    world.machines["m3"].stop()
    settle(world)
    configure(world, vms=RESIZED)
    assert "m1 cannot be stopped" in command(world, *UP, "--skip-preview").message
    monkeypatch.setattr(shutdown, "refuse_stop", lambda *_: None)
    with pytest.raises(BrokenLawError, match="law 3: the cluster served before"):
        command(world, *UP, "--skip-preview", killed_after=3)


@pytest.mark.parametrize("keeps_volumes", [True, False])
def test_a_deleted_vm_comes_back_only_after_a_refresh(world: World, *, keeps_volumes: bool) -> None:
    lose_host(world, "m2")
    if not keeps_volumes:
        world.machines["m2"] = Machine(power="lost")
    assert_leads_out(world)
    command(world, *UP)
    assert world.serving == ["m1", "m3"]
    refresh(world)
    assert replaced_by_up(world) == (["m2"], [] if keeps_volumes else ["m2"])


def test_a_destroy_deletes_nothing_until_a_refresh_has_noticed_a_deleted_vm(world: World) -> None:
    world.machines["m1"] = Machine(power="lost")
    before = world.stack.resources.keys() - {"machine.protect_data"}  # no step comes before this marker
    refused = command(world, *DESTROY)
    assert "the state has the VM of m1, but libvirt does not" in refused.message
    assert world.stack.resources.keys() >= before
    lead_out(world, DESTROY)
    assert world.is_destroyed


def test_the_advice_finishes_a_destroy_during_which_a_vm_was_deleted(world: World) -> None:
    world = killed_when(lambda now: "client-files" not in now.stack.resources, world, DESTROY)
    world.machines["m1"] = Machine(power="lost")
    lead_out(world, DESTROY)
    assert world.is_destroyed


@pytest.mark.slow
def test_no_vm_is_deleted_if_a_killed_run_has_protected_only_the_volumes() -> None:
    world = cluster(1, vms=Hardware(), in_program=True)
    configure(world, protect_data=True)
    world = killed_when(lambda now: now.stack.vms["m1"].is_protected, world)
    world.deleting_verb, world.option_variables = "up", {"--skip-preview": "true"}
    assert (command(world, *DESTROY).code, world.serving) == (3, ["m1"])
    lead_out(world, DESTROY)
    assert world.is_destroyed


def test_the_vm_of_a_removed_member_is_deleted_with_its_volumes(world: World) -> None:
    add_m4(world)
    remove_m1(world)
    assert command(world, *UP).code == 0
    assert world.serving == ["m2", "m3", "m4"]
    assert world.machines["m1"] == Machine(power="lost")


@pytest.mark.slow
@pytest.mark.parametrize("hardware", [NEW_IMAGE, RESIZED], ids=["image", "memory"])
def test_the_next_run_finishes_a_replacement_that_was_killed_at_any_point(world: World, hardware: Hardware) -> None:
    configure(world, vms=hardware)
    for changes in range(0, 100, KILL_STEP):
        copy = world.copy()
        if command(copy, *UP, killed_after=changes).code != KILLED:
            return
        assert (command(copy, *UP).code, copy.serving) == (0, ALL), str(copy)
    pytest.fail("the run does not end")


def test_the_advice_leads_out_of_a_new_image_for_the_only_member() -> None:
    world = cluster(1, vms=Hardware())
    configure(world, vms=NEW_IMAGE)
    assert_leads_out(world)


@pytest.mark.parametrize("power", ["on", "silent", "off"], ids=["stopped", "no_login", "off"])
def test_the_only_member_keeps_its_vm_while_it_does_not_answer(power: str) -> None:
    world = cluster(1, vms=Hardware())
    machine = world.machines["m1"]
    identity, machine.power = machine.identity, power
    if power != "silent":
        machine.stop()
    settle(world)
    configure(world, vms=NEW_IMAGE)
    assert "m1 cannot leave" in command(world, *UP).message
    assert world.machines["m1"].identity == identity
    assert_leads_out(world)


def test_the_only_member_keeps_its_vm_if_the_passphrase_was_typed() -> None:
    world = cluster(1, vms=Hardware())
    identity = world.machines["m1"].identity
    world.machines["m1"].stop()
    settle(world)
    rebuild_m1(world)
    world.is_passphrase_typed = True
    message = command(world, *UP).message
    assert world.machines["m1"].identity == identity
    assert "no machine is replaced" in message


def test_the_only_member_gets_a_new_image_after_its_vm_was_deleted() -> None:
    world = cluster(1, vms=Hardware())
    lose_host(world, "m1")
    settle(world)
    refresh(world)
    configure(world, vms=NEW_IMAGE)
    command(world, *UP)
    assert world.machines["m1"].power == "on"


def test_the_advice_leads_out_of_a_new_image_while_a_later_vm_is_deleted(world: World) -> None:
    lose_host(world, "m3")
    configure(world, vms=NEW_IMAGE)
    assert_leads_out(world)


def test_a_revert_of_an_interrupted_rebuild_says_to_finish_that_change(world: World) -> None:
    previous = world.configuration
    configure(world, vms=NEW_IMAGE)
    changed = world.configuration
    killed = killed_when(lambda now: now.serving == ["m1", "m3"], world)
    killed.configuration = previous
    assert "If you have reverted an interrupted change" in " ".join(command(killed, *UP).message.split())
    for configuration in (changed, previous):
        killed.configuration = configuration
        assert command(killed, *UP).code == 0
    assert killed.serving == ALL


def changed_only_on_m1(size: int, hardware: Hardware) -> World:
    world = cluster(size, vms=Hardware())
    previous = world.stack.vms["m1"].joined
    configure(world, vms=hardware)
    return killed_when(lambda now: previous != now.stack.vms["m1"].joined == now.stack.vms["m1"].guarded, world)


def delete_vm_and_volumes(world: World, name: str) -> None:
    world.machines[name] = Machine(power="lost")


def damage_data(world: World, name: str) -> None:
    machine = world.machines[name]
    machine.stop()
    machine.data = machine.data._replace(damaged=True)


@pytest.mark.slow
@pytest.mark.parametrize("size", bound(quick=[3], full=[3, 5]))
@pytest.mark.parametrize("hardware", [NEW_IMAGE, RESIZED], ids=["image", "memory"])
@pytest.mark.parametrize("fault", [lose_host, delete_vm_and_volumes, damage_data])
def test_the_advice_leads_out_if_a_member_breaks_when_only_some_vms_have_changed(size, hardware, fault) -> None:
    """Neither the change nor its revert can go on until that member is repaired."""
    interrupted = changed_only_on_m1(size, hardware)
    for name in bound(quick=["m3"], full=ALL):
        world = interrupted.copy()
        fault(world, name)
        assert_leads_out(world)


def test_a_rebuilt_member_goes_first_so_that_an_interrupted_change_can_finish() -> None:
    world = changed_only_on_m1(3, NEW_IMAGE)
    world.machines["m3"].stop()
    world.machines["m3"].data = None
    settle(world)
    assert "increment its `rebuild`" in " ".join(command(world, *UP).message.split())
    m1, m2, m3 = world.configuration.members
    configure(world, members=(m1, m2, m3._replace(rebuild=1)))
    outcome = command(world, *UP)
    assert (outcome.code, world.serving) == (0, ALL)
    assert list(dict.fromkeys(re.findall(r"(m\d) is a member", outcome.progress))) == ["m3", "m2"]


@pytest.mark.slow
def test_a_deleted_vm_stays_first_if_that_run_is_killed_too() -> None:
    world = changed_only_on_m1(3, NEW_IMAGE)
    delete_vm_and_volumes(world, "m3")
    settle(world)
    refresh(world)
    for changes in range(0, 100, KILL_STEP):
        copy = world.copy()
        if command(copy, *UP, killed_after=changes).code != KILLED:
            assert copy.serving == ALL
            return
        assert (command(copy, *UP).code, copy.serving) == (0, ALL), str(copy)
    pytest.fail("the run does not end")


def test_the_advice_leads_out_of_a_rebuild_while_the_tools_are_locked_out(world: World) -> None:
    enable_by_hand(world, "m1")
    rebuild_m1(world)
    assert_leads_out(world)


def test_a_restore_says_how_lost_vms_come_back(world: World) -> None:
    world.machines |= {"m1": Machine(power="lost"), "m2": Machine(power="lost")}
    settle(world)
    restored = command(world, "restore", "--yes", "--from", "m3", "--lost", "m1,m2")
    assert "If their VMs are deleted, in the project directory, run:\n  pulumi refresh --stack s\n" in restored.message
    assert_leads_out(world)


def test_a_new_vm_whose_etcd_was_stopped_gets_the_command_that_starts_it(world: World) -> None:
    configure(world, vms=RESIZED)
    world = killed_when(lambda now: now.stack.vms["m1"].memory == RESIZED.memory, world)
    world.machines["m1"].stop()
    failed = command(world, *UP)
    assert "systemctl start --no-block etcd" in failed.message
    assert_leads_out(world)


@pytest.mark.slow
def test_two_members_get_a_third_one_before_their_vms_change() -> None:
    world = cluster(2, vms=Hardware())
    configure(world, members=tuple(map(Declared, ALL)), vms=RESIZED)
    lead_out(world, UP)
    assert world.serving == ALL


@pytest.mark.slow
def test_a_restore_skips_a_new_vm_that_has_only_the_certificates_of_a_pending_change(world: World) -> None:
    configure(world, authentication=True)
    world.machines |= {name: Machine(power="lost") for name in ("m1", "m2")}
    settle(world)
    lead_out(world, STATUS)


@pytest.mark.slow
def test_a_new_member_on_an_existing_host_waits_for_a_vm_that_the_same_run_creates_again(world: World) -> None:
    world.machines |= {"m2": Machine(power="lost"), "m4": Machine()}
    settle(world)
    refresh(world)
    configure(world, members=(*world.configuration.members, Declared("m4")), existing=("m4",))
    assert (command(world, *UP).code, world.serving) == (0, [*ALL, "m4"])


@pytest.mark.slow
def test_the_advice_finishes_the_destroy_of_a_program_that_protects_the_volumes_again() -> None:
    world = cluster(1, vms=Hardware(), in_program=True)
    configure(world, protect_data=True)
    lead_out(world, DESTROY)
    assert world.is_destroyed


@pytest.mark.slow
def test_one_run_revokes_the_cas_and_rebuilds_all_vms_of_a_cluster_with_clients() -> None:
    world = cluster(2, vms=Hardware(), clients=CLIENT_HOSTS)
    configure(world, vms=NEW_IMAGE, generation=2, revoke=True)
    assert (command(world, *UP).code, working(world)) == (0, list(CLIENT_HOSTS))


@pytest.mark.slow
def test_a_new_vm_does_not_wait_for_files_that_the_other_vms_get_only_after_it(world: World) -> None:
    configure(world, vms=NEW_IMAGE, authentication=True)
    assert (command(world, *UP).code, world.serving) == (0, ALL)
