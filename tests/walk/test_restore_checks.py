"""What a restore can know before its question."""

import asyncio

import pytest

from etcd_cluster.advice.actions import Pulumi, RemoveKey
from etcd_cluster.common.units import MIB
from etcd_cluster.plan.restore.quota import larger_quota_actions
from etcd_cluster.snapshot.contents import SnapshotContents
from etcd_cluster.workflows.restore import prepare
from tests.helpers.desired_states import desired
from tests.walk import observed
from tests.walk.commands import UP, command
from tests.walk.configuration import GIB
from tests.walk.etcd import settle
from tests.walk.histories import cluster, configure, delete_data, fill_database, lose_host

RESTORE = ("restore", "--yes", "--from", "m1")
LARGER = "etcd-cluster:settings.quota 4GiB"


def snapshots_have(size: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(prepare, "read_on_host", lambda *_: asyncio.sleep(0, SnapshotContents(size=size)))


def test_a_cluster_that_takes_writes_gets_no_snapshot_above_its_quota(monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    snapshots_have(3 * GIB, monkeypatch)
    refused = command(world, *RESTORE)
    assert (refused.code, LARGER in refused.message) == (3, True)
    configure(world, quota=4)
    command(world, *UP)
    done = command(world, *RESTORE)
    assert (done.code, "quota" in done.progress) == (0, False)


def test_in_a_paused_change_the_quota_of_the_members_that_wait_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    snapshots_have(3 * GIB, monkeypatch)
    configure(world, quota=4, pause_after=1)
    command(world, *UP)
    refused = command(world, *RESTORE)
    assert "a quota of 2048 MiB" in refused.message
    assert refused.fix[0].actions[:2] == (RemoveKey(key="pause_after"), Pulumi(arguments=("up",)))
    assert command(world, *RESTORE, "--as-configured").code == 0


def test_while_a_host_is_lost_the_restore_itself_brings_the_larger_quota(monkeypatch: pytest.MonkeyPatch) -> None:
    world, line = cluster(), (*RESTORE, "--lost", "m3")
    snapshots_have(3 * GIB, monkeypatch)
    lose_host(world, "m3")
    settle(world)
    configure(world, quota=4)
    command(world, *UP)
    [again] = command(world, *line).fix[-1].actions
    assert command(world, *line, *again.add).code == 0


@pytest.mark.parametrize("is_full", [True, False], ids=["full", "without quorum"])
def test_a_cluster_that_takes_no_writes_is_only_warned(monkeypatch: pytest.MonkeyPatch, *, is_full: bool) -> None:
    world = cluster(2)
    snapshots_have(3 * GIB, monkeypatch)
    fill_database(world) if is_full else lose_host(world, "m2")
    settle(world)
    before_hosts, _, rest = command(world, *RESTORE, *([] if is_full else ["--lost", "m2"])).progress.partition(
        "Hosts:"
    )
    assert "accepts no writes" in before_hosts
    assert LARGER in before_hosts
    assert "open the client port" in rest


def test_a_snapshot_that_just_fits_is_restored_after_a_warning(monkeypatch: pytest.MonkeyPatch) -> None:
    snapshots_have(2 * GIB - MIB, monkeypatch)
    done = command(cluster(), *RESTORE)
    assert (done.code, "is nearly full" in done.progress) == (0, True)


@pytest.mark.parametrize(("size", "quota"), [(62 * MIB, "128MiB"), (800 * MIB, "1GiB"), (4 * GIB, "6GiB")])
def test_the_quota_to_write_is_round_and_leaves_room(size: int, quota: str) -> None:
    assert larger_quota_actions(size, desired(3))[0].value == quota


def test_no_member_stops_if_a_masked_unit_cannot_start_again(monkeypatch: pytest.MonkeyPatch) -> None:
    world, printed = cluster(), observed.printed
    monkeypatch.setattr(
        observed, "printed", lambda one: printed(one | {"unit": one["unit"].replace("loaded", "masked")})
    )
    refused = command(world, *RESTORE)
    assert (refused.code, "systemctl unmask" in refused.message) == (3, True)


def test_expired_certificates_are_renewed_before_a_restore(monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    for machine in world.machines.values():
        machine.stop()
    delete_data(world, "m2")
    delete_data(world, "m3")
    settle(world)
    monkeypatch.setattr(observed, "CLOCK", 2 * observed.CLOCK)
    assert "the certificates of m1, m2, m3 have expired" in command(world, *RESTORE).message
    configure(world, renewals=1)
    command(world, *UP, "--skip-preview")
    assert command(world, *RESTORE).code == 0


def test_no_second_cluster_is_restored_while_a_majority_that_is_named_as_lost_still_runs() -> None:
    world, line = cluster(), (*RESTORE, "--lost", "m2,m3")
    for name in ("m2", "m3"):
        world.machines[name].power = "silent"  # only SSH fails
    refused = command(world, *line)
    assert (refused.code, "still has quorum" in refused.message) == (3, True)
    for name in ("m2", "m3"):
        lose_host(world, name)
    settle(world)
    assert (command(world, *line).code, world.serving) == (0, ["m1"])


@pytest.mark.parametrize("size", [2, 3])
def test_a_running_member_that_has_no_quorum_alone_can_be_named_as_lost(size: int) -> None:
    world = cluster(size)
    world.machines["m2"].power = "silent"
    done = command(world, *RESTORE, "--lost", "m2")
    assert (done.code, "Warning: these lost members still answer: m2." in done.progress) == (0, True)
