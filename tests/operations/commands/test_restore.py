"""The command restore, with a real SSH server, real shells, and stand-ins for the programs on the hosts."""

import asyncio
import json
import os
import signal
import threading
from collections.abc import Callable
from pathlib import Path

import pytest

from etcd_cluster.operations.commands import arguments, restore
from etcd_cluster.operations.commands.restore_texts import Proposal
from etcd_cluster.operations.commands.sources import Source
from etcd_cluster.operations.errors import InvalidInputError, OperationError, RefusalError, StoppedError
from etcd_cluster.operations.plan.restore import LEAST_BUMP, participants
from etcd_cluster.operations.state.backups import HostBackups
from etcd_cluster.operations.state.observed import Observation, Unreachable
from etcd_cluster.operations.state.restores import Origin, Restore
from tests.operations.commands import test_backups
from tests.operations.commands.test_backups import ENDLESS, NEW, appears, connections
from tests.operations.drawn import confirmed

programs = test_backups.programs  # a fixture
FETCH = 'mkdir -p "${2%/*}"; echo data >"$2"'
FILE = "ROOT/restore/etcd.db"


@pytest.fixture(autouse=True)
def cluster(programs: Callable[[str, str], Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A cluster with a backup. Its hosts restore every snapshot. `follow` fails if a restore begins."""
    programs("list", f"echo '{json.dumps([NEW | {'sha256': 'aa'}])}'")
    programs("fetch", FETCH)
    monkeypatch.setattr("etcd_cluster.operations.commands.transfer.RESTORED", str(tmp_path / FILE))
    monkeypatch.setattr("etcd_cluster.operations.commands.sources.RESTORED", str(tmp_path / FILE))
    known = {"backups": HostBackups(every=1), "clock": 43200}
    hosts = tuple(one.model_copy(update=known) for one in confirmed()[0].hosts[:1])
    origin = Origin(former=(), sha256="aa")
    record = Restore(token="t", members="", origin=origin, source="", bump=9, cluster_id="", member_id="")

    async def observe(*_: object) -> Observation:
        return Observation(hosts=hosts)

    async def follow(*_: object) -> Observation:
        assert (tmp_path / FILE).exists()
        return Observation(hosts=tuple(one.model_copy(update={"restore": record}) for one in hosts))

    async def clients(*_: object) -> tuple[str, ...]:
        return ()

    def connected(_: object, work: Callable) -> object:
        async def use() -> object:
            async with connections() as hosts:
                return await work(hosts)

        return asyncio.run(use())

    for name, stand_in in (("observe", observe), ("follow", follow), ("connected", clients), ("_connected", connected)):
        monkeypatch.setattr(restore, name, stand_in)


def answered(*argv: str, typed: str | None = None) -> None:
    """Runs the command. Without `typed`, standard input is /dev/null."""
    reader, writer = os.pipe()
    os.write(writer, (typed or "").encode())
    os.close(writer)
    with open(os.devnull if typed is None else reader) as answers, pytest.MonkeyPatch.context() as patch:
        patch.setattr("sys.stdin", answers)
        desired = confirmed()[1]
        alone = desired.model_copy(update={"members": desired.members[:1]})  # all hosts are one directory
        restore.answer(arguments.read(["restore", "--stack", "prod", *argv]), alone)


def test_another_name_changes_nothing_and_leaves_no_file(tmp_path: Path, capsys) -> None:
    with pytest.raises(StoppedError, match=r"^'d' is not c, so nothing was changed$"):
        answered(typed="d\n")
    assert "Type the name of the cluster (c)" in capsys.readouterr().err
    assert not (tmp_path / FILE).exists()


@pytest.mark.parametrize("typed", [None, ""])
def test_without_anybody_who_can_answer_the_restore_is_refused(tmp_path: Path, typed: str | None) -> None:
    with pytest.raises(RefusalError, match="Add --yes"):
        answered(typed=typed)
    assert not (tmp_path / FILE).exists()


def test_a_timer_is_refused_before_the_hosts_read_the_backup(programs) -> None:
    log = programs("fetch", "echo started >$0.log")
    with pytest.raises(RefusalError, match="Add --yes"):
        answered()
    assert not log.exists()


def test_a_backup_that_a_host_cannot_read_is_refused_and_leaves_no_file(programs, tmp_path: Path) -> None:
    programs("fetch", f'{FETCH}; echo "the disk is full" >&2; exit 1')
    with pytest.raises(OperationError, match=r"^m1: the disk is full$"):
        answered("--yes")
    assert not (tmp_path / FILE).exists()


def test_without_the_store_the_other_sources_are_named(programs) -> None:
    programs("list", 'echo "the backup store does not answer within 20 s" >&2; exit 1')
    with pytest.raises(OperationError, match=r"20 s\nWithout the store, .*--from, or a member that has data: m1$"):
        answered("--yes")


def test_an_interrupt_while_the_hosts_read_the_backup_leaves_no_file(programs, tmp_path: Path) -> None:
    log = programs("fetch", f"{FETCH}; {ENDLESS}")
    threading.Thread(target=lambda: appears(log, "started") and os.kill(os.getpid(), signal.SIGINT)).start()
    with pytest.raises(KeyboardInterrupt):
        answered("--yes")
    assert appears(log, "interrupted")
    assert not (tmp_path / FILE).exists()


def test_names_of_lost_members_are_checked() -> None:
    with pytest.raises(InvalidInputError, match=r"c has no member m9\. Its members are m1$"):
        answered("--lost", "M1, m9")
    with pytest.raises(RefusalError, match=r"the hosts of m1 answer, so they are not lost"):
        answered("--lost", " M1 ")


def test_a_member_with_capital_letters_can_be_lost_and_can_be_the_source(monkeypatch: pytest.MonkeyPatch) -> None:
    seen, desired = confirmed()
    desired = desired.model_copy(update={"members": (desired.members[0].model_copy(update={"name": "DB1"}),)})
    seen = Observation(hosts=(seen.hosts[0].model_copy(update={"name": "DB1"}),))
    monkeypatch.setattr(restore, "observe", lambda *_: asyncio.sleep(0, seen))
    with pytest.raises(RefusalError, match="the hosts of DB1 answer, so they are not lost"):
        restore.answer(arguments.read(["restore", "--stack", "prod", "--lost", "DB1"]), desired)
    monkeypatch.setattr(restore.sources, "_from_member", lambda name, *_: asyncio.sleep(0, name))
    assert asyncio.run(restore.sources.choose("DB1", desired, seen, None)) == "DB1"


def test_the_option_for_lost_hosts_has_all_their_names() -> None:
    seen, desired = confirmed()
    away = tuple(Unreachable(name=name, reason="off") for name in ("m2", "m3"))
    refused = participants(Observation(hosts=seen.hosts[:1], unreachable=away), desired, ["m3"])
    assert str(refused).endswith("add this to the command: --lost m2,m3")


def test_revisions_go_forward_but_do_not_double_with_each_restore() -> None:
    seen, desired = confirmed()
    asked = arguments.read(["restore", "--stack", "prod"])
    revision = 700
    for number in range(1, 41):
        former = tuple(f"c{one}" for one in range(number))
        hosts = tuple(
            one.model_copy(
                update={
                    "status": one.status.model_copy(update={"revision": revision}),
                    "identity": one.identity.model_copy(update={"origin": Origin(former=former, sha256="aa")}),
                }
            )
            for one in seen.hosts
        )
        source = Source(words="", sha256="aa", revision=revision - 100)
        planned = restore._snapshot(asked, desired, Observation(hosts=hosts), source)
        assert source.revision + planned.bump >= revision + LEAST_BUMP
        revision = source.revision + planned.bump
    assert revision < 2**53, "programs in JavaScript cannot read larger numbers"


@pytest.mark.parametrize(
    ("known", "lost"),
    [
        ({"m1": 60, "m2": 62}, "m2 was at revision 62, so these are the last 12 changes."),
        ({"m1": 51}, "m1 was at revision 51, so this is the last change."),
        ({"m1": 50, "m2": 40}, "No member that answers has newer ones."),
        ({"m1": 50 + LEAST_BUMP}, "The snapshot is from before the last restore, so all later changes are lost too."),
        ({}, "No member answers, so it is not known how many there are."),
    ],
)
def test_the_question_names_what_is_lost(known: dict[str, int], lost: str) -> None:
    seen, desired = confirmed()
    asked = arguments.read(["restore", "--stack", "prod"])
    snapshot = restore._snapshot(asked, desired, seen, Source(words="a backup", sha256="aa"))
    proposal = Proposal(
        cluster="c", snapshot=snapshot, revision=50, known=known, members=("m1", "m2"), lost=("m3",), clients=()
    )
    assert f"\nWhat is lost: all changes after revision 50. {lost}" in str(proposal)
    assert [expected for _, expected in proposal.questions] == [("m3",), ("c",)]
