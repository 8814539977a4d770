"""Every command declares what it changes, and the gate enforces that. A new command needs a line here."""

import json
import re

import pytest

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.cli.shared import gate
from etcd_cluster.cli.shared.catalog import MODULES, load_command
from etcd_cluster.cli.shared.declaration import Consent, Scope, Unfinished
from etcd_cluster.stack.clusters import RecordedCluster
from tests.walk.commands import UP, command
from tests.walk.etcd import settle
from tests.walk.histories import cluster, configure, killed_when, lose_host
from tests.walk.hosts import Connections
from tests.walk.program.state import Stack
from tests.walk.world import World

RESTORE, ADOPTION, DESTROY = Unfinished
DECLARED = {
    Scope.NOTHING: "status preview plan history logs preflight observe report backups keys compare help guard "
    "check-logins",
    Scope.LOCAL_FILES: "init bundle clients promote pre-destroy",
    Scope.BACKUPS: "backup drill last-backup",
    Scope.UNUSED_RESOURCES: "relay vm-address",
    Scope.AS_ETCDCTL: "etcdctl run-etcdctl",
    Scope.CLUSTER: "converge defrag free-space restart reboot restore restore-keys join leave",
    Scope.SERVICE: "shutdown",
    Scope.INSTALLATION: "vacate",
}
GATED = {  # their arguments, and the unfinished work that stops them
    "converge": ((), RESTORE),
    "defrag": ((), RESTORE | ADOPTION),
    "free-space": ((), RESTORE | ADOPTION),
    "restart": ((), RESTORE | ADOPTION | DESTROY),
    "reboot": ((), RESTORE | ADOPTION | DESTROY),
    "restore": (("--from", "m1", "--yes"), Unfinished.NONE),
    "restore-keys": (("/a", "--yes"), RESTORE | ADOPTION | DESTROY),
    "join": (("m2",), RESTORE | DESTROY),
    "leave": (("m2",), RESTORE | ADOPTION | DESTROY),
    "shutdown": (("m2",), RESTORE | ADOPTION | DESTROY),
    "vacate": (("m2",), ADOPTION),
    "check-logins": ((), ADOPTION),
    "last-backup": ((), ADOPTION),
}
CHANGING = [name for name in GATED if load_command(name).changes_cluster]


def unfinished(work: Unfinished, monkeypatch: pytest.MonkeyPatch) -> World:
    world = cluster()
    if work is ADOPTION:
        configure(world, adopt=world.stack.cluster_id)
        world.stack, world.previous = Stack(2), None
        return killed_when(lambda now: any(one.kept and one.kept.stage for one in now.machines.values()), world)
    if work is DESTROY:
        monkeypatch.setattr(RecordedCluster, "destroy_stage", "reversible")
        return world
    return during_restore(world, "--from", "m1")


def during_restore(world: World, *options: str) -> World:
    for changes in range(40):
        copy = world.copy()
        command(copy, "restore", "--yes", *options, killed_after=changes)
        if all(machine.restore.begun for machine in map(copy.machines.get, world.configuration.names)):
            return copy
    raise AssertionError("the restore never begins")


def refusal(world: World, *line: str) -> str:
    """Return the message of a command that must be refused. `command` checks that it has changed nothing."""
    outcome = command(world, *line)
    assert outcome.code == RefusalError.exit_code, outcome
    return outcome.message


def test_every_command_has_declared_what_it_changes() -> None:
    expected = {name: change for change, names in DECLARED.items() for name in names.split()}
    assert {name: load_command(name).changes for name in MODULES} == expected


def test_every_command_that_the_gate_can_stop_is_tested_here() -> None:
    commands = map(load_command, MODULES)
    gated = {one.name: one for one in commands if one.changes_cluster or one.is_destroy_step}
    assert gated.pop("pre-destroy").allowed_during == ~ADOPTION  # only Pulumi has its input
    assert {name: ~one.allowed_during for name, one in gated.items()} == {name: GATED[name][1] for name in GATED}
    assert {name for name in MODULES if load_command(name).consent is not Consent.NONE} <= gated.keys()


@pytest.mark.parametrize("name", CHANGING)
def test_a_command_locks_all_hosts_before_it_runs_a_script(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    async def locked_by_another_run(_: Connections, names) -> bool:
        raise RefusalError(f"{', '.join(names)} are locked")

    world = cluster()
    monkeypatch.setattr(Connections, "lock", locked_by_another_run)
    monkeypatch.delattr(Connections, "run")
    assert "m1, m2, m3 are locked" in refusal(world, name, *GATED[name][0])


def test_a_dry_run_locks_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    monkeypatch.delattr(Connections, "lock")
    assert command(world, "defrag", "--dry-run").code == 0


@pytest.mark.parametrize("work", Unfinished, ids=lambda work: work.name.lower())
def test_unfinished_work_stops_the_commands_that_do_not_allow_it(work: Unfinished, monkeypatch) -> None:
    world = unfinished(work, monkeypatch)
    stopped = {name: arguments for name, (arguments, stopped_by) in GATED.items() if work in stopped_by}
    assert stopped
    for name, arguments in stopped.items():
        assert f"the {work.name.lower()} of c is not finished" in refusal(world, name, *arguments), name


@pytest.mark.parametrize("line", [("restore",), ("restore-keys", "/a")], ids=lambda line: line[0])
def test_a_question_that_nobody_can_answer_is_refused(line: tuple[str, ...], monkeypatch) -> None:
    monkeypatch.setattr(gate, "is_unattended", lambda: True)
    assert "again with --yes" in refusal(cluster(), *line)


@pytest.mark.parametrize("size", [1, 2])
def test_a_reboot_that_loses_the_quorum_needs_consent(size: int) -> None:
    assert re.search(r"no quorum while a member restarts\.\n.*--yes", refusal(cluster(size), "reboot"))


def test_a_member_is_uninstalled_by_hand_only_after_it_has_left() -> None:
    world = cluster()
    assert "m1 is still a member" in refusal(world, "vacate", "m1")
    assert command(world, "leave", "m1").code == 0
    assert command(world, "vacate", "m1").code == 0
    assert not world.machines["m1"].installed
    lose_host(world, "m3")
    settle(world)
    assert "m2 may be needed to regain quorum" in refusal(world, "vacate", "m2")


def test_no_member_is_uninstalled_by_hand_during_a_restore() -> None:
    refusal(during_restore(cluster(), "--from", "m1"), "vacate", "m2")


@pytest.mark.parametrize(("size", "gone"), [(1, ()), (2, ()), (3, ("m3",))])
def test_a_member_that_quorum_needs_is_not_stopped_by_hand(size: int, gone: tuple[str, ...]) -> None:
    world = cluster(size)
    for name in gone:
        assert command(world, "leave", name).code == 0
    assert "needs m1 for quorum" in refusal(world, "shutdown", "m1")


def with_two_backups() -> tuple[World, str, str]:
    world = cluster()
    ids = []
    for _ in range(2):
        assert command(world, *UP).code == 0
        ids.append(json.loads(command(world, "backup", "--json").message)["id"][:8])
    return world, *ids


@pytest.mark.parametrize("options", ["--from RIGHT", "--from latest", "--from m1", "--again", "--no-checksum"])
def test_an_unfinished_restore_is_not_continued_in_place_of_another(options: str) -> None:
    world, wrong, right = with_two_backups()
    world = during_restore(world, "--from", wrong)
    line = ("restore", "--yes", *options.replace("RIGHT", right).split())
    assert "restore --abort --stack s" in refusal(world, *line)
    assert command(world, "restore", "--abort").code == 0
    assert f"backup {wrong}" not in (outcome := command(world, *line)).message
    assert outcome.code == 0


@pytest.mark.parametrize("source", ["latest", "m2"])
@pytest.mark.parametrize("is_repeated", [True, False], ids=["the same command line", "no options"])
def test_an_unfinished_restore_is_finished_and_names_its_source(source: str, is_repeated: bool) -> None:
    world, _, latest = with_two_backups()
    options = ("--from", source, "--again", "--no-checksum", "--disable-auth")
    outcome = command(during_restore(world, *options), "restore", *(options if is_repeated else ()))
    assert outcome.code == 0
    assert f"The source is {'the data of m2' if source == 'm2' else f'backup {latest}'}" in outcome.message
