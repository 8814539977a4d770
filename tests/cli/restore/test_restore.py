"""The command restore, with a real SSH server, real shells, and stand-ins for the programs on the hosts."""

import asyncio
import json
import os
import signal
import threading
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest
from pydantic import SecretStr

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError, StoppedError
from etcd_cluster.cli.restore import command
from etcd_cluster.cli.shared import gate
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.restore.participants import participants
from etcd_cluster.plan.restore.patroni import PatroniSigns
from etcd_cluster.plan.restore.planner import LEAST_BUMP
from etcd_cluster.snapshot.contents import SnapshotContents
from etcd_cluster.state.accounts import READ, Accounts, ObservedAccounts, Permission
from etcd_cluster.state.backups.reports import HostBackups
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.state.restores import Origin, RestoreRecord, SnapshotClients
from etcd_cluster.workflows.restore import finish, patroni, prepare, sources, start
from etcd_cluster.workflows.restore.proposal import Proposal
from etcd_cluster.workflows.restore.sources import SnapshotSource
from tests.cli.backup_hosts import ENDLESS, NEW, appears, connections
from tests.cli.calls import options_of
from tests.helpers.desired_states import with_last_run
from tests.helpers.generated_observations import confirmed
from tests.helpers.wrapping import one_line

FETCH = 'mkdir -p "${2%/*}"; echo data >"$2"'
FILE = "ROOT/restore/etcd.db"


@pytest.fixture(autouse=True)
def cluster(programs: Callable[[str, str], Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A cluster with a backup. Its hosts restore every snapshot. `follow` fails if a restore begins."""
    programs("list", f"echo '{json.dumps([NEW | {'sha256': 'aa'}])}'")
    programs("fetch", FETCH)
    monkeypatch.setattr(prepare, "RESTORED", str(tmp_path / FILE))
    known = {"backups": HostBackups(every=1), "clock": 43200}
    hosts = tuple(copy_with(one, **known) for one in confirmed()[0].hosts[:1])
    origin = Origin(former=(), sha256="aa")
    record = RestoreRecord(
        token="t", members="", origin=origin, source="", bump=9, revision=7, cluster_id="", member_id=""
    )

    async def observe(*_: object) -> Observation:
        return Observation(hosts=hosts)

    async def follow(*_: object, **__: object) -> Observation:
        assert (tmp_path / FILE).exists()
        return Observation(hosts=tuple(copy_with(one, restore=record) for one in hosts))

    async def clients(*_: object) -> tuple[str, ...]:
        return ()

    snapshot_has(monkeypatch, SnapshotContents())
    cluster_has(monkeypatch, ObservedAccounts(accounts=Accounts()))

    def connected(_options: object, _desired: object, work: Callable) -> object:
        async def use() -> object:
            async with connections() as hosts:
                return await work(hosts)

        return asyncio.run(use())

    monkeypatch.setattr(command, "_run_connected", connected)
    monkeypatch.setattr(prepare, "connected_clients", clients)
    for module in (finish, gate):
        monkeypatch.setattr(module, "observe", observe)
    for module in (start, finish):
        monkeypatch.setattr(module, "observe_with_votes", observe)
    for module in (prepare, finish):
        monkeypatch.setattr(module, "follow_plan", follow)


def snapshot_has(monkeypatch: pytest.MonkeyPatch, contents: SnapshotContents) -> None:
    monkeypatch.setattr(prepare, "read_on_host", lambda *_: asyncio.sleep(0, contents))


def cluster_has(monkeypatch: pytest.MonkeyPatch, observed: ObservedAccounts) -> None:
    monkeypatch.setattr(prepare, "read_accounts", lambda *_: asyncio.sleep(0, observed))


def question(capsys: pytest.CaptureFixture[str], *argv: str, **desired: object) -> str:
    """What the command prints before it asks, without the line breaks within a paragraph."""
    with pytest.raises(StoppedError):
        answered(*argv, typed="no\n", **desired)
    return capsys.readouterr().err.replace("\n  ", " ")


def answered(*argv: str, typed: str | None = None, **changes: object) -> None:
    """Runs the command. Without `typed`, standard input is /dev/null."""
    reader, writer = os.pipe()
    os.write(writer, (typed or "").encode())
    os.close(writer)
    with open(os.devnull if typed is None else reader) as answers, pytest.MonkeyPatch.context() as patch:
        patch.setattr("sys.stdin", answers)
        desired = with_last_run(confirmed()[1], clients=changes.pop("clients", {}))
        alone = copy_with(desired, **{"members": desired.members[:1]} | changes)  # all hosts are one directory
        command.restore_cluster(options_of("restore", "--stack", "prod", *argv), alone)


def test_another_name_changes_nothing_and_leaves_no_file(tmp_path: Path, capsys) -> None:
    with pytest.raises(StoppedError, match=r"^'d' is not s, so nothing was changed$"):
        answered(typed="d\n")
    assert "Type the name of the stack (s)" in capsys.readouterr().err
    assert not (tmp_path / FILE).exists()


@pytest.mark.parametrize("typed", [None, ""])
def test_without_anybody_who_can_answer_the_restore_is_refused(tmp_path: Path, typed: str | None) -> None:
    with pytest.raises(RefusalError, match="again with --yes"):
        answered(typed=typed)
    assert not (tmp_path / FILE).exists()


def test_a_timer_is_refused_before_the_hosts_read_the_backup(programs) -> None:
    log = programs("fetch", "echo started >$0.log")
    with pytest.raises(RefusalError, match="again with --yes"):
        answered()
    assert not log.exists()


def test_a_backup_that_a_host_cannot_read_is_refused_and_leaves_no_file(programs, tmp_path: Path) -> None:
    programs("fetch", f'{FETCH}; echo "the disk is full" >&2; exit 1')
    with pytest.raises(
        OperationError,
        match=r"^m1: the disk is full\.\nCorrect this, then run the command again",
    ):
        answered("--yes")
    assert not (tmp_path / FILE).exists()


def test_without_the_store_the_other_sources_are_named(programs) -> None:
    programs("list", 'echo "the backup store does not answer within 20 s" >&2; exit 1')
    with pytest.raises(OperationError, match=r"20 s\nIf the store cannot be repaired, .* with --from m1\."):
        answered("--yes")


def test_an_interrupt_while_the_hosts_read_the_backup_leaves_no_file(programs, tmp_path: Path) -> None:
    log = programs("fetch", f"{FETCH}; {ENDLESS}")
    threading.Thread(target=lambda: appears(log, "started") and os.kill(os.getpid(), signal.SIGINT)).start()
    with pytest.raises(KeyboardInterrupt):
        answered("--yes")
    assert appears(log, "interrupted")
    assert not (tmp_path / FILE).exists()


def test_names_of_lost_members_are_checked() -> None:
    with pytest.raises(InvalidInputError, match=r"c has no member m9\. Its members are m1\.\nCorrect --lost"):
        answered("--yes", "--lost", "M1, m9")
    with pytest.raises(RefusalError, match=r"the hosts of m1 answer, so they are not lost"):
        answered("--yes", "--lost", " M1 ")


def test_a_member_with_capital_letters_can_be_lost_and_can_be_the_source(monkeypatch: pytest.MonkeyPatch) -> None:
    seen, desired = confirmed()
    desired = copy_with(desired, members=(copy_with(desired.members[0], name="DB1"),))
    seen = Observation(hosts=(copy_with(seen.hosts[0], name="DB1"),))
    monkeypatch.setattr(start, "observe_with_votes", lambda *_: asyncio.sleep(0, seen))
    monkeypatch.setattr(gate.Gate, "enter", lambda *_: asyncio.sleep(0))  # the SSH server has no host DB1
    with pytest.raises(RefusalError, match="the hosts of DB1 answer, so they are not lost"):
        command.restore_cluster(options_of("restore", "--stack", "prod", "--lost", "DB1"), desired)
    monkeypatch.setattr(sources, "_from_member", lambda name, *_: asyncio.sleep(0, name))
    assert asyncio.run(sources.choose_source("DB1", desired, seen, None)) == "DB1"


def test_the_option_for_lost_hosts_has_all_their_names() -> None:
    seen, desired = confirmed()
    away = tuple(Unreachable(name=name, reason="off") for name in ("m2", "m3"))
    refused = participants(Observation(hosts=seen.hosts[:1], unreachable=away), desired, ["m3"])
    assert str(refused).endswith("2. Run the command again with --lost m2,m3.")


def test_revisions_go_forward_but_do_not_double_with_each_restore() -> None:
    seen, desired = confirmed()
    asked = options_of("restore", "--stack", "prod")
    revision = 700
    for number in range(1, 41):
        previous = tuple(f"c{one}" for one in range(number))
        hosts = tuple(
            copy_with(
                one,
                status=copy_with(one.status, revision=revision),
                identity=copy_with(one.identity, origin=Origin(former=previous, sha256="aa")),
            )
            for one in seen.hosts
        )
        source = SnapshotSource(description="", sha256="aa", revision=revision - 100)
        planned = prepare.describe_snapshot(asked, desired, Observation(hosts=hosts), source, SnapshotContents())
        assert source.revision + planned.bump >= revision + LEAST_BUMP
        revision = source.revision + planned.bump
    assert revision < 2**53, "programs in JavaScript cannot read larger numbers"


@pytest.mark.parametrize(
    ("known", "lost"),
    [
        ({"m1": 60, "m2": 62}, "m2 was at revision 62, so these are the last 12 changes."),
        ({"m1": 51}, "m1 was at revision 51, so this is the last change."),
        ({"m1": 50, "m2": 40}, "No member that answers has a higher revision."),
        ({"m1": 3, "m2": 2}, "m1 is only at revision 3: the members went back to older data, or have other data."),
        ({"m1": 50 + LEAST_BUMP}, "The snapshot is from before the last restore, so all later changes are lost too."),
        ({}, "No member answers, so it is not known how many there are."),
    ],
)
def test_the_question_names_what_is_lost(known: dict[str, int], lost: str) -> None:
    seen, desired = confirmed()
    asked = options_of("restore", "--stack", "prod")
    snapshot = prepare.describe_snapshot(
        asked, desired, seen, SnapshotSource(description="a backup", sha256="aa"), SnapshotContents()
    )
    proposal = Proposal(
        cluster="c",
        stack="prod",
        addresses={"m1": "192.0.2.1", "m2": "192.0.2.2", "m3": "192.0.2.3"},
        snapshot=snapshot,
        revision=50,
        member_revisions=known,
        members=("m1", "m2"),
        lost=("m3",),
        clients=(),
    )
    assert f"\nWhat is lost: all changes after revision 50. {lost}" in str(proposal)
    assert [one.expected for one in proposal.questions] == [("m3",), ("prod",)]
    is_behind = max(known.values(), default=0) > 50
    assert (lost in one_line(str(replace(proposal, rescued=True)))) == is_behind, (
        "the source is a member that has stopped"
    )


CLIENTS = dict.fromkeys(("admin", "monitor"), datetime(2030, 1, 1, tzinfo=UTC))
USERS = {"m1-tools": ("root",), "admin": ("root",), "monitor": ("reader",)}
ROLES = {"reader": (Permission(kind=READ, key="/"),)}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changed", "named"),
    [({"m1-tools": ("reader",)}, "m1-tools"), ({"admin": ()}, "admin"), ({"monitor": ("deleted",)}, "monitor")],
)
def test_users_that_lock_a_certificate_out_are_refused_before_the_question(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, capsys, changed: dict[str, tuple[str, ...]], named: str
) -> None:
    snapshot_has(monkeypatch, SnapshotContents(accounts=Accounts(users=USERS | changed, roles=ROLES), auth_switch=99))
    with pytest.raises(RefusalError, match=f": {named} would get 'permission denied'.\n.* with --disable-auth"):
        answered("--yes", clients=CLIENTS)
    assert not (tmp_path / FILE).exists()
    assert "it is on in the snapshot, and is turned off" in question(capsys, "--disable-auth", clients=CLIENTS)


def test_users_that_fit_are_restored_and_their_limits_are_named(monkeypatch: pytest.MonkeyPatch, capsys) -> None:
    snapshot_has(monkeypatch, SnapshotContents(accounts=Accounts(users=USERS, roles=ROLES), auth_switch=99))
    assert "with the users of the snapshot: monitor can only read '/'." in question(capsys, clients=CLIENTS)


def test_a_patroni_that_starts_while_the_question_is_open_stops_the_restore(monkeypatch, tmp_path: Path) -> None:
    clients = SnapshotClients(patroni=("/service/orders/",))
    signs = [PatroniSigns(), PatroniSigns(running=("db1",))]
    monkeypatch.setattr(prepare, "read_snapshot_clients", lambda *_: asyncio.sleep(0, clients))
    monkeypatch.setattr(patroni, "connected_clients", prepare.connected_clients)
    monkeypatch.setattr(patroni, "_search_hosts", lambda *_: asyncio.sleep(0, signs.pop(0)))
    with pytest.raises(RefusalError, match="Patroni runs on db1"):
        answered(typed="s\n")
    assert not (tmp_path / FILE).exists()


def test_the_alarm_corrupt_in_a_snapshot_is_named(monkeypatch: pytest.MonkeyPatch, capsys) -> None:
    snapshot_has(monkeypatch, SnapshotContents(corrupt=True))
    assert "the cluster had the alarm CORRUPT when this snapshot was saved" in question(capsys)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("error", "advice"),
    [
        ("etcdserver: permission denied", "run:\n  etcdctl --user root auth disable\n"),
        ("etcdserver: mvcc: database space exceeded", "etcd-cluster:settings.quota .*free-space --stack s"),
        ("context deadline exceeded", "status --stack s"),
    ],
)
def test_no_success_is_reported_if_a_client_cannot_write(tmp_path: Path, error: str, advice: str) -> None:
    etcdctl = tmp_path / "ROOT/current/bin/etcdctl"
    etcdctl.parent.mkdir(parents=True)
    etcdctl.write_text(f"#!/bin/bash\necho '{{}}' >&2; echo 'Error: {error}' >&2; exit 1\n")
    etcdctl.chmod(0o755)
    with pytest.raises(OperationError, match=f"(?s)a write and a read at m1 failed: {error}\n.*{advice}"):
        answered("--yes")


def listed(programs: Callable[[str, str], Path], *backups: dict[str, object]) -> None:
    programs("list", f"echo '{json.dumps([NEW | {'sha256': 'aa'} | backup for backup in backups])}'")


@pytest.mark.parametrize(
    ("source", "other"),
    [
        ("latest", "bb of 1970-01-01 10:00 UTC was made earlier, but has the higher revision 31"),
        ("bb", "aa of 1970-01-01 10:00 UTC was made later, but has the lower revision 7"),
    ],
)
def test_backups_whose_order_and_revisions_disagree_are_named_before_the_question(
    programs, capsys, source: str, other: str
) -> None:
    listed(programs, {"id": "aa"}, {"id": "cc", "revision": 8}, {"id": "bb", "revision": 31})
    text = question(capsys, "--from", source)
    assert f"Time and revision of the backups disagree: backup {other}." in text
    assert "No member that answers" not in text


def test_a_later_backup_with_a_higher_revision_is_offered_without_a_warning(programs, capsys) -> None:
    listed(programs, {"id": "aa", "revision": 31}, {"id": "bb"})
    text = question(capsys, "--from", "bb")
    assert "with the higher revision 31. To use aa, do not continue" in text
    assert "disagree" not in text


def test_a_backup_of_another_cluster_replaces_all_data(programs, capsys) -> None:
    listed(programs, {"cluster_id": "f0"})
    assert "The backup is from another cluster, so all data that this cluster has now is lost too." in question(capsys)


def test_a_shared_store_is_named_before_the_question(programs, capsys) -> None:
    listed(programs, {"id": "aa", "cluster_id": "f0", "revision": 99}, {"id": "bb"})
    text = question(capsys)
    assert "from backup bb" in text
    assert "the store also has backups of cluster f0" in text
    assert "with the higher revision" not in text
    assert "For a rehearsal, first set backup.read_only" in question(capsys, "--from", "aa")


@pytest.mark.engine  # a mount needs root
@pytest.mark.parametrize(("accepted", "tried"), [("new", "new new"), ("old", "new old old")])
def test_the_configured_login_to_the_store_is_used_first_and_the_host_keeps_its_own(
    programs, tmp_path: Path, capsys, accepted: str, tried: str
) -> None:
    file, log = tmp_path / "ROOT/backup/credentials", tmp_path / "logins"
    file.write_text("old")
    login = f'echo "$(<{file})" >>{log}; [[ "$(<{file})" == {accepted} ]] || exit 1'
    programs("list", f"{login}; echo '{json.dumps([NEW | {'sha256': 'aa'}])}'")
    programs("fetch", f"{login}; {FETCH}")
    assert "What is lost" in question(capsys, store_login=SecretStr("new"))
    assert log.read_text().split() == tried.split()
    assert file.read_text() == "old"


def test_giving_up_needs_a_restore_that_has_begun_and_takes_no_source() -> None:
    with pytest.raises(RefusalError, match="c has no unfinished restore, so there is nothing to abort"):
        answered("--abort")
    with pytest.raises(SystemExit):
        answered("--abort", "--from", "m1")


@pytest.mark.parametrize("missing", ["the user etcd", "/opt/etcd/releases/3.6"])
def test_a_host_that_lacks_a_part_of_the_installation_gets_it_first(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, missing: str
) -> None:
    known = {"backups": HostBackups(every=1), "clock": 43200, "missing": (missing,), "lacks_user": "user" in missing}
    seen = Observation(hosts=(copy_with(confirmed()[0].hosts[0], **known),))
    monkeypatch.setattr(start, "observe_with_votes", lambda *_: asyncio.sleep(0, seen))
    with pytest.raises(RefusalError, match=f"the host of m1 lacks {missing}. Only 'pulumi up' installs this"):
        answered("--yes")
    assert not (tmp_path / FILE).exists()


@pytest.mark.parametrize(
    ("observed", "root_tools"),
    [
        (ObservedAccounts(accounts=Accounts(), is_enabled=True), False),
        (ObservedAccounts(complaint="etcdserver: permission denied"), False),
        (ObservedAccounts(complaint="no member has quorum"), True),
    ],
)
def test_a_snapshot_without_authentication_turns_it_off_only_on_request(
    observed: ObservedAccounts, root_tools: bool, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    cluster_has(monkeypatch, observed)
    with pytest.raises(RefusalError, match=r"(?s)would turn authentication off.*--disable-auth"):
        answered("--yes", root_tools=root_tools)
    assert "Every client can use all keys" in question(capsys, "--disable-auth", root_tools=root_tools)
