"""A member is stopped or uninstalled only on its own host, and moves only to a host that is free."""

import pytest

from etcd_cluster.hypervisors import live
from etcd_cluster.hypervisors.virsh import HypervisorError
from etcd_cluster.state.adoption.former_etcd import adopted_token
from tests.helpers.wrapping import one_line
from tests.walk import hosts
from tests.walk.commands import UP, command
from tests.walk.configuration import Declared, Hardware, host_key
from tests.walk.etcd import settle
from tests.walk.events import write_successor
from tests.walk.histories import add_m4, cluster, configure, guarded_resources, rebuild_m1, remove_m1
from tests.walk.laws import DESTROY
from tests.walk.program import stack_file
from tests.walk.program.state import Stack
from tests.walk.script_faults import fail, intercept, stops, without_writes
from tests.walk.scripts import token_of
from tests.walk.vms import domain_of
from tests.walk.world import READ_ONLY, Machine, World

ALL = ["m1", "m2", "m3"]


def test_shutdown_does_not_stop_a_member_that_another_stack_has_adopted() -> None:
    world = cluster()
    machine = world.machines["m2"]
    own, other = token_of(machine), adopted_token("stack9", world.stack.cluster_id)
    machine.identity, machine.initial = machine.identity.replace(own, other), machine.initial.replace(own, other)
    before = stops(world)

    done = command(world, "shutdown", "m2")

    assert (stops(world), world.serving) == (before, ALL)
    assert "another stack" in done.progress


def test_a_vm_is_not_replaced_if_its_member_cannot_be_stopped(monkeypatch) -> None:
    world = cluster(vms=Hardware())
    domains = [vm.domain for vm in world.stack.vms.values()]
    configure(world, vms=Hardware(memory=2))
    attempts = fail(monkeypatch, "stop", "Failed to stop etcd.service")

    failed = command(world, *UP)

    assert (failed.code, attempts, world.serving) == (1, attempts[:1], ALL)
    assert "Failed to stop etcd.service" in failed.message
    assert [vm.domain for vm in world.stack.vms.values()] == domains


def test_a_vm_is_not_replaced_if_its_hypervisor_cannot_show_where_it_writes(monkeypatch) -> None:
    async def read_vms(_: object) -> dict[str, HypervisorError]:
        return {"m1": HypervisorError("failed to connect to the hypervisor")}

    world = cluster(vms=Hardware())
    before = world.copy()
    configure(world, vms=Hardware(memory=2))
    monkeypatch.setattr(live, "read_vms", read_vms)

    refused = command(world, *UP)

    assert (refused.code, stops(world), world.stack.vms) == (3, stops(before), before.stack.vms)
    assert "failed to connect to the hypervisor" in one_line(refused.message)


def test_a_host_that_another_run_has_locked_stays_in_the_state_until_it_is_uninstalled(monkeypatch) -> None:
    world = cluster()
    add_m4(world)
    remove_m1(world)
    with monkeypatch.context() as patch:
        fail(patch, "uninstall", "another run has the lock", code=75)
        failed = command(world, *UP)

    assert (failed.code, "m1" in world.stack.members) == (1, True)
    assert (command(world, *UP).code, "m1" in world.stack.members) == (0, False)
    assert not world.machines["m1"].installed


def test_a_member_does_not_join_while_only_unreachable_hosts_can_have_the_cluster() -> None:
    world = cluster()
    world.machines["m1"] = Machine()
    for name in ("m2", "m3"):
        world.machines[name].power = "silent"
    settle(world)

    refused = command(world, "join", "m1")

    assert (refused.code, world.machines["m1"]) == (3, Machine())
    assert "m1 cannot join yet: no reachable host belongs to this stack's cluster" in refused.message


def test_a_member_does_not_move_to_a_host_that_has_the_key_of_another_member(monkeypatch) -> None:
    world = cluster()
    monkeypatch.setattr(stack_file, "host_key", lambda name, key: host_key(*(("m3", 1) if key == 7 else (name, key))))
    world.configuration = world.configuration.with_member(Declared("m2", key=7)).without("m3")  # or it is invalid
    before = world.copy()

    refused = command(world, *UP, "--skip-preview")

    assert (refused.code, without_writes(world), world.stack) == (3, without_writes(before), before.stack)
    assert "the SSH settings of m2 lead to the host of m3" in refused.message


def test_a_member_does_not_leave_for_a_host_that_belongs_to_another_stack() -> None:
    world = cluster()
    other = World(world.configuration, Stack(9), counted=100)
    assert command(other, *UP).code == 0
    write_successor(world, "m2")
    foreign, place = other.machines["m2"], world.successors["m2"]
    foreign.key, world.spares[place] = world.spares[place].key, foreign
    world.clusters |= other.clusters
    before = world.copy()

    refused = command(world, *UP, "--skip-preview")

    assert (refused.code, without_writes(world), world.stack) == (3, without_writes(before), before.stack)
    assert "another stack" in one_line(refused.message)


def test_the_only_member_is_stopped_for_a_resize_although_nobody_can_take_over_its_leadership() -> None:
    world = cluster(1, vms=Hardware())
    domain, member = world.stack.vms["m1"].domain, world.machines["m1"].data.member
    configure(world, vms=Hardware(memory=2))

    assert (command(world, *UP).code, world.serving) == (0, ["m1"])
    assert (world.stack.vms["m1"].domain != domain, world.machines["m1"].data.member) == (True, member)


@pytest.mark.parametrize("has_overlay", [False, True])
def test_a_vm_is_replaced_only_if_it_writes_to_its_own_volume(has_overlay: bool) -> None:
    world = cluster(vms=Hardware())
    before, hypervisor = stops(world), world.hypervisors[world.uris["m1"]]
    configure(world, vms=Hardware(memory=2))
    if has_overlay:
        hypervisor.take_snapshot(domain_of("m1", hypervisor).name, "overlay")

    outcome = command(world, *UP)

    is_refused = "A new VM would start from the original volumes, and lose these writes" in one_line(outcome.message)
    assert (is_refused, stops(world) == before, outcome.code == 3) == (has_overlay,) * 3


def test_a_host_on_which_the_uninstallation_fails_is_given_up_with_a_warning(monkeypatch) -> None:
    world = cluster()
    add_m4(world)
    remove_m1(world)
    fail(monkeypatch, "uninstall", "input/output error")

    done = command(world, *UP)

    assert (done.code, "m1" in world.stack.members, world.serving) == (0, False, ["m2", "m3", "m4"])
    assert "etcd was not uninstalled from this host, which still has the keys of m1" in done.progress


def test_last_backup_is_refused_when_typed_if_it_can_save_no_copy(monkeypatch) -> None:
    world = cluster()
    fail(monkeypatch, "send_snapshot", "input/output error")
    fail(monkeypatch, "backup_program", "the store is full")

    refused = command(world, "last-backup")

    assert (refused.code, world.store) == (3, [])
    assert "c has no last backup" in refused.message


def test_a_destroy_that_needs_a_backup_is_refused_if_no_reachable_host_makes_backups(monkeypatch) -> None:
    world = cluster(before_destroy="required")
    world.machines["m1"].power = "silent"
    world.machines["m2"].backups = world.machines["m3"].backups = False
    fail(monkeypatch, "send_snapshot", "input/output error")
    before = world.copy()

    refused = command(world, *DESTROY)

    assert (refused.code, guarded_resources(world), world.serving) == (3, guarded_resources(before), ALL)
    assert "because no reachable host makes backups" in one_line(refused.message)


def test_a_host_that_has_only_a_new_ssh_host_key_keeps_its_member() -> None:
    world = cluster()
    world.machines["m2"].key = 2
    world.configuration = world.configuration.with_member(Declared("m2", key=2))
    member, before = world.machines["m2"].data.member, stops(world)

    done = command(world, *UP)

    assert (done.code, world.machines["m2"].data.member, stops(world)) == (0, member, before)
    assert "m2: the machine has a new SSH host key, and keeps its member" in done.progress


def test_a_member_moves_to_an_empty_clone_that_has_the_host_key_of_another_member(monkeypatch) -> None:
    world = cluster()
    write_successor(world, "m2")
    clone, shared = world.configuration.member("m2").key, host_key("m3", 1)
    add_m4(world)
    world.configuration = world.configuration.without("m3")  # two configured members cannot have the same key
    for module in (stack_file, hosts):
        monkeypatch.setattr(module, "host_key", lambda name, key: shared if key == clone else host_key(name, key))

    done = command(world, *UP)

    assert (done.code, world.serving, world.machines["m2"].key) == (0, ["m1", "m2", "m4"], clone), done.message


def test_the_user_learns_that_etcd_stays_on_a_host_that_has_another_member_now(monkeypatch) -> None:
    world = cluster()
    add_m4(world)
    remove_m1(world)
    intercept(monkeypatch, "uninstall", lambda *_: "db7\n")

    done = command(world, *UP)

    assert (done.code, "m1" in world.stack.members) == (0, False)
    assert "m1: the member on this host is db7 now, so etcd was not uninstalled" in one_line(done.progress)


def test_a_read_only_disk_does_not_prevent_the_rebuild_of_its_vm() -> None:
    world = cluster(vms=Hardware())
    world.machines["m1"].set_fault(READ_ONLY)
    rebuild_m1(world)
    settle(world)

    done = command(world, *UP)

    assert (done.code, world.serving) == (0, ALL), done.message


def test_a_member_that_runs_without_its_data_is_not_stopped_while_no_other_one_can_be_asked() -> None:
    world = cluster()
    world.machines["m1"].is_unlinked = True
    configure(world, members=(Declared("m1"),))
    for name in ("m2", "m3"):
        world.machines[name].power = "silent"
    before = stops(world)

    failed = command(world, *UP)

    assert failed.code
    assert (stops(world), world.serving) == (before, ALL)
