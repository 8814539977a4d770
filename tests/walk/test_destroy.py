"""A destroy that is refused or interrupted can be finished or undone."""

from collections.abc import Callable

import pytest

from etcd_cluster.advice.errors import UnreachableError
from tests.helpers.bounds import KILL_STEP
from tests.walk.administrator import lead_out
from tests.walk.commands import KILLED, STATUS, UP, command
from tests.walk.configuration import Declared, Hardware
from tests.walk.etcd import settle
from tests.walk.events import write_successor
from tests.walk.histories import (
    assert_leads_out,
    cluster,
    configure,
    damage_data,
    delete_data,
    guarded_resources,
    killed_when,
)
from tests.walk.hosts import Connections
from tests.walk.laws import DESTROY
from tests.walk.world import Machine, World


def without_memberships(fault: Callable[[World], None], size: int) -> World:
    """Return a cluster with this fault, after a destroy that has deleted every record of the desired state."""
    world = cluster(size, backup=False)
    fault(world)
    settle(world)
    return killed_when(lambda now: not any(one.membership for one in now.stack.members.values()), world, DESTROY)


@pytest.mark.slow
def test_a_destroy_that_is_interrupted_anywhere_can_be_finished_and_keeps_the_data() -> None:
    whole = cluster()
    for changes in range(0, 99, KILL_STEP):
        world = whole.copy()
        if command(world, *DESTROY, killed_after=changes).code != KILLED:
            break
        assert_leads_out(world)
        lead_out(world, DESTROY)
        assert world.is_destroyed
        assert whole.writes <= world.writes
    assert changes > 15


def test_a_cluster_without_quorum_can_be_restored_after_an_interrupted_destroy() -> None:
    world = without_memberships(delete_data, 2)
    lead_out(world, STATUS)
    assert world.serving == ["m1", "m2"]


def test_a_damaged_member_can_be_rebuilt_after_an_interrupted_destroy() -> None:
    lead_out(without_memberships(damage_data, 3), UP)


def test_a_destroy_saves_the_password_of_the_backups_after_all_hosts_were_reinstalled() -> None:
    world = cluster()
    assert command(world, "backup").code == 0
    for name in world.configuration.names:
        world.machines[name] = Machine(key=world.machines[name].key)
    assert command(world, *DESTROY).code == 0
    assert world.store
    assert world.has_recovery_page


def test_status_reports_a_destroy_that_was_interrupted_right_after_its_final_backup() -> None:
    world = killed_when(lambda now: not now.stack.last_backup, cluster(), DESTROY)
    status = command(world, *STATUS)
    assert (status.code, status.fix[-1].note) == (4, "It takes no new final backup.")
    assert_leads_out(world)


def deny_access(monkeypatch: pytest.MonkeyPatch, names: set[str], **how: bool) -> None:
    """Make every script fail on the hosts in `names`, for as long as the set contains them."""
    run = Connections.run

    async def run_unless_denied(hosts: Connections, name: str, *more: object) -> str:
        if name in names:
            raise UnreachableError(name, "denied", **how)
        return await run(hosts, name, *more)

    monkeypatch.setattr(Connections, "run", run_unless_denied)


def assert_refused_without_a_change(world: World) -> str:
    before = world.copy()
    outcome = command(world, *DESTROY)
    assert outcome.code == 3, outcome.message
    assert guarded_resources(world) == guarded_resources(before)
    assert (world.store, world.has_recovery_page) == (before.store, False)
    return outcome.message


@pytest.mark.parametrize("backup", [True, False])
@pytest.mark.parametrize("names", [("m2",), ("m1", "m2", "m3")])
@pytest.mark.parametrize("how", ["refused", "exists"])
def test_a_destroy_that_fails_on_a_login_has_changed_nothing(how: str, names, backup: bool, monkeypatch) -> None:
    world, denied = cluster(backup=backup), set(names)
    stored = len(world.store)
    deny_access(monkeypatch, denied, **{how: True})
    assert "SSH access to some hosts fails" in assert_refused_without_a_change(world)
    denied.clear()
    assert command(world, *DESTROY).code == 0
    assert len(world.store) == stored + backup


def test_a_host_with_a_failed_disk_does_not_block_a_destroy(monkeypatch) -> None:
    world = cluster()
    world.machines["m2"].stop()
    settle(world)
    deny_access(monkeypatch, {"m2"}, refused=True)
    assert "ETCD_CLUSTER_HOSTS_LOST=c" in assert_refused_without_a_change(world)
    monkeypatch.setenv("ETCD_CLUSTER_HOSTS_LOST", "c")
    outcome = command(world, *DESTROY)
    assert (outcome.code, bool(world.store)) == (0, True)
    assert "which still has the keys of m2" in outcome.progress


def test_the_login_of_a_host_that_a_failed_run_has_added_is_checked_before_the_final_backup(monkeypatch) -> None:
    world = cluster()
    configure(world, members=tuple(map(Declared, ("m1", "m2", "m4"))))
    world = killed_when(lambda now: "m4" in now.stack.members, world, UP)
    deny_access(monkeypatch, {"m4"}, refused=True)
    assert "m4: no access to the host" in assert_refused_without_a_change(world)


@pytest.mark.parametrize("how", ["refused", "exists", "is_slow"])
def test_vms_must_allow_a_login_only_if_the_final_backup_needs_them(how: str, monkeypatch) -> None:
    world, denied = cluster(vms=Hardware()), {"m1", "m2", "m3"}
    deny_access(monkeypatch, denied, **{how: True})
    assert_refused_without_a_change(world)
    denied.remove("m1")
    assert command(world, *DESTROY).code == 0
    assert world.store


def test_a_destroy_works_if_the_state_can_be_read_only_without_its_secrets() -> None:
    world = cluster(clients=("db1",), backup=False)
    world.is_passphrase_typed = True
    done = command(world, *DESTROY)

    assert (done.code, world.is_destroyed, world.serving) == (0, True, []), done.message


@pytest.mark.slow
def test_the_advice_after_an_interrupted_removal_keeps_the_other_cluster() -> None:
    world = cluster(1, has_neighbour=True, backup=False)
    world = killed_when(lambda now: "peer-authority-g1-key" not in now.stack.resources, world, DESTROY)
    assert "remove the cluster c from the program" in command(world, *UP).message


@pytest.mark.slow
def test_the_advice_of_a_command_that_pulumi_runs_keeps_the_other_cluster() -> None:
    world = cluster(1, has_neighbour=True, backup=False)
    world.machines["m1"] = Machine()
    assert "remove the cluster c from the program" in command(world, *UP, "--skip-preview").message


@pytest.mark.slow
def test_the_advice_of_a_check_before_the_second_cluster_keeps_that_cluster() -> None:
    world = cluster(2, has_neighbour=True, backup=False)
    for name in world.configuration.names:
        world.machines[name].set_fault("rejects the key")
    write_successor(world, "m1")
    assert "remove the cluster c from the program" in command(world, *UP, "--skip-preview").message


def test_a_typed_pre_destroy_does_not_advise_to_destroy_the_stack() -> None:
    refusal = command(cluster(1, has_neighbour=True, backup=False), "pre-destroy", "s", "0.4.0")
    assert "etcd-cluster help members" in refusal.message
