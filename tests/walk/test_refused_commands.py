"""Commands for backups and keys that cannot do what was asked say why, and change nothing."""

from datetime import UTC, datetime
from pathlib import Path

import pytest

from etcd_cluster.ssh.script import Script
from etcd_cluster.state.keys import KeyWrite
from etcd_cluster.workflows.keys.undo_file import UndoFile
from tests.helpers.wrapping import one_line
from tests.walk.commands import UP, Outcome, command
from tests.walk.etcd import settle
from tests.walk.histories import cluster, configure
from tests.walk.hosts import Connections
from tests.walk.observed import CLOCK
from tests.walk.script_faults import intercept, typed


def test_no_other_member_makes_the_backup_that_was_asked_of_an_unreachable_one() -> None:
    world = cluster()
    world.machines["m2"].power = "silent"
    failed = command(world, "backup", "m2")
    assert (failed.code, world.store) == (1, [])
    assert "no route to host" in failed.message


def test_backups_are_not_called_unconfigured_while_a_host_is_unreachable() -> None:
    world = cluster(backup=False)
    world.machines["m2"].power = "silent"
    refused = command(world, "backup")
    assert refused.code == 3
    assert "no reachable host of c makes backups. These hosts are unreachable: m2" in one_line(refused.message)


def test_writes_to_another_cluster_are_not_undone_in_this_one(tmp_path: Path) -> None:
    world, undo = cluster(), UndoFile(tmp_path, "abc123")
    undo.add([KeyWrite(key=b"/app/one", value=b"1", previous=None)])
    refused = command(world, "restore-keys", "--yes", "--undo", str(undo.path))
    assert refused.code == 3
    assert f"belongs to the cluster abc123, but c has the ID {world.stack.cluster_id}" in one_line(refused.message)


def test_keys_are_not_restored_into_a_cluster_without_quorum() -> None:
    world = cluster()
    for name in ("m2", "m3"):
        world.machines[name].stop()
    settle(world)
    refused = command(world, "restore-keys", "--yes", "--from", "latest", "/app/")
    assert refused.code == 3
    assert "c has no quorum, so its keys cannot be read or written" in refused.message


@pytest.mark.parametrize(
    ("source", "code", "problem"),
    [("m2", 2, "m2 is a member, so it has the same keys as the cluster"), ("latest", 3, "c has no backups")],
)
def test_keys_need_a_source_that_can_have_other_ones(source: str, code: int, problem: str, monkeypatch) -> None:
    world = cluster(backup=False)
    intercept(monkeypatch, "keys", lambda *_: "")
    refused = command(world, "restore-keys", "--yes", "--from", source, "/app/")
    assert (refused.code, problem in refused.message) == (code, True), refused.message


def test_converge_does_not_apply_a_desired_state_that_another_run_has_replaced(monkeypatch) -> None:
    world = cluster()
    newer = world.copy()
    configure(newer, settings="other")
    assert command(newer, *UP).code == 0
    lock = Connections.lock

    async def lock_after_the_other_run(hosts: Connections, names: list[str]) -> bool:
        vars(world).update(vars(newer.copy()))
        return await lock(hosts, names)

    monkeypatch.setattr(Connections, "lock", lock_after_the_other_run)

    code, output = typed(world, "converge")

    assert (code, world.machines) == (3, newer.machines), output
    assert "another run changed the desired state" in output


def test_an_undo_is_refused_if_one_of_its_prefixes_has_no_key(tmp_path: Path) -> None:
    world = cluster()
    undo = UndoFile(tmp_path, world.stack.cluster_id)
    written, failed = (KeyWrite(key=key, value=b"1", previous=None) for key in (b"/app/one", b"/other/one"))
    undo.add([written, failed])
    undo.withdraw([failed])
    refused = command(world, "restore-keys", "--yes", "--undo", str(undo.path), "/app/", "/other/")
    assert (refused.code, "has no key that starts with '/other/'" in refused.message) == (3, True)


@pytest.mark.parametrize(
    ("revision", "error", "problem"),
    [
        (1, "has been compacted", "c has compacted revision 1, so it no longer has these values"),
        (99, "is a future revision", "c has no revision 99: its newest one is 2"),
    ],
)
def test_keys_are_not_restored_from_a_revision_that_etcd_lacks(
    revision: int, error: str, problem: str, monkeypatch
) -> None:
    world = cluster()
    intercept(monkeypatch, "keys", lambda *_: f"error: etcdserver: mvcc: required revision {error}")
    refused = command(world, "restore-keys", "--yes", "--from", f"rev:{revision}", "/app/")
    assert (refused.code, problem in one_line(refused.message)) == (3, True), refused.message


def fetches_for_time(age: float, monkeypatch: pytest.MonkeyPatch) -> tuple[Outcome, list[int]]:
    """Restore keys from `age` seconds ago, with backups that are 3, 2 and 1 seconds old.

    Return the outcome and the age of each requested backup. No download succeeds, because the model has no sandbox.
    """
    world, ages = cluster(), []
    assert [command(world, "backup").code for _ in range(3)] == [0, 0, 0]

    def fetch(_: str, script: Script) -> str | None:
        if script.values["PROGRAM"] != "fetch":
            return None
        ages.append(3 - world.store.index(script.values["ARGUMENTS"].split()[2]))
        return "> the download has failed\n1"

    intercept(monkeypatch, "keys", lambda *_: "")
    intercept(monkeypatch, "backup_program", fetch)
    time = datetime.fromtimestamp(int(CLOCK) - age, UTC).isoformat()
    return command(world, "restore-keys", "--yes", "--from", time, "/app/"), ages


@pytest.mark.parametrize("age", [0, 1])
def test_keys_of_a_time_come_from_the_last_backup_before_it(age: int, monkeypatch) -> None:
    outcome, ages = fetches_for_time(age, monkeypatch)
    assert set(ages) == {age + 1}, outcome.message


def test_keys_of_a_time_before_all_backups_come_from_no_later_one(monkeypatch) -> None:
    refused, ages = fetches_for_time(60, monkeypatch)
    assert (refused.code, ages) == (3, [])
    assert "the backup store has no backup from before" in refused.message
