"""Where the snapshot of a restore comes from: what people type after --from."""

import asyncio
import hashlib
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.snapshot import bbolt
from etcd_cluster.state.backups.reports import Backup, HostBackups
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.restore import sources
from etcd_cluster.workflows.restore.sources import SnapshotSource
from tests.helpers.generated_observations import confirmed

PAGES_START = bytes(bbolt.PAGE.size) + bbolt.MAGIC.to_bytes(4, "little")
NOW = datetime(2026, 12, 23, 6, tzinfo=UTC)
BACKUPS = [
    Backup.model_validate({"id": one, "time": f"2026-12-2{day}T06:00:00Z", "member": "m2", "sha256": one})
    for one, day in (("4f0c21ab", 3), ("4f99aa00", 2), ("99aa0011", 1))
]


@pytest.fixture(autouse=True)
def store(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[Backup]:
    """The backups in the store. The files of this machine are in an empty directory."""
    known = list(BACKUPS)

    async def stored(*_: object) -> list[Backup]:
        return known

    monkeypatch.setattr(sources, "stored_backups", stored)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    return known


def chosen(asked: str, **facts: object) -> SnapshotSource:
    seen, desired = confirmed()
    known = {"backups": HostBackups(every=1), "clock": NOW.timestamp(), **facts}
    hosts = tuple(copy_with(one, **known) for one in seen.hosts)
    desired = copy_with(desired, known_cluster="a")
    source = asyncio.run(sources.choose_source(asked, desired, Observation(hosts=hosts), None))
    source.close()
    return source


def saved(name: str) -> Path:
    """A file like those of `etcdctl snapshot save`."""
    data = PAGES_START.ljust(4096, b"\0")
    Path(name).write_bytes(data + hashlib.sha256(data).digest())
    return Path(name)


@pytest.mark.parametrize("asked", [" latest ", "Latest", "4f0c21ab", "4F0C", f"4f0c21ab{'0' * 56}"])
def test_a_backup_is_found_as_people_type_its_id(asked: str) -> None:
    assert chosen(asked).backup == "4f0c21ab"


@pytest.mark.parametrize(
    ("asked", "reason"),
    [
        ("4f", "several backups whose IDs start with '4f'"),
        ("abcd", "no backup 'abcd'.\nTo fix this:\n.* run:\n.* backups --stack s\n"),
    ],
)
def test_an_id_that_names_no_single_backup_is_refused(asked: str, reason: str) -> None:
    with pytest.raises(RefusalError, match=reason):
        chosen(asked)


def made_by(clusters: str) -> list[Backup]:
    """A backup for each letter, the newest one first. The stack has recorded the cluster a."""
    return [
        Backup(id=f"{cluster}{age}", time=NOW - timedelta(hours=age), cluster_id=cluster)
        for age, cluster in enumerate(clusters)
    ]


@pytest.mark.parametrize(
    ("clusters", "facts", "latest", "beside"),
    [
        pytest.param("bbaa", {}, "a2", ["b0"], id="a rehearsal came later"),
        pytest.param("bab", {"identity": None}, "a1", ["b0"], id="reinstalled beside a rehearsal"),
        pytest.param("bbdd", {}, "b0", ["d2"], id="the lost cluster was restored once"),
    ],
)
def test_latest_prefers_the_own_history_and_names_the_others(
    store: list[Backup], clusters: str, facts: dict[str, object], latest: str, beside: list[str]
) -> None:
    store[:] = made_by(clusters)
    source = chosen("latest", **facts)
    assert (source.backup, [backup.id for backup in source.beside]) == (latest, beside)


@pytest.mark.parametrize(
    ("clusters", "facts"),
    [
        pytest.param("bdbd", {}, id="two other clusters ran at the same time"),
        pytest.param("baa", {"identity": None}, id="the stack may have missed a restore"),
    ],
)
def test_latest_does_not_guess_between_clusters(store: list[Backup], clusters: str, facts: dict[str, object]) -> None:
    store[:] = made_by(clusters)
    with pytest.raises(RefusalError, match="backups of 2 clusters") as error:
        chosen("latest", **facts)
    advised = [chosen(fix_option.actions[0].add[1], **facts).backup for fix_option in error.value.fix]
    assert advised == [store[0].id, store[1].id]


def test_an_empty_store_is_refused_with_the_other_sources(store: list[Backup]) -> None:
    store.clear()
    with pytest.raises(RefusalError, match=r"has no backup yet\.\nRun the command again with --from m1\."):
        chosen("latest")


def test_the_newest_backup_is_not_taken_for_sure_if_its_time_is_in_the_future(store: list[Backup]) -> None:
    store[0] = copy_with(store[0], time=NOW + timedelta(hours=1))
    with pytest.raises(RefusalError, match=r"(?s)has a time in the future: 2026-12-23 07:00 UTC.*--from 4f0c21ab\.$"):
        chosen("latest")
    assert chosen("4f0c21ab").backup == "4f0c21ab"


@pytest.mark.parametrize("asked", ["a b.db", "./a b.db", "~/a b.db", " a b.db "])
def test_a_file_is_found_as_people_type_its_name(asked: str) -> None:
    saved("a b.db")
    source = chosen(asked)
    assert source.file is not None
    assert source.sha256 == hashlib.sha256(Path("a b.db").read_bytes()).hexdigest()


def test_the_date_of_a_file_is_not_called_the_time_of_its_snapshot() -> None:
    saved("copy.db")
    assert "copy.db, a file that was last changed at " in chosen("copy.db").description


def test_a_file_with_the_name_of_a_backup_needs_a_path() -> None:
    for name in ("4f0c21ab", "latest", "abcd"):
        saved(name)
    assert [chosen(name).file for name in ("4f0c21ab", "latest")] == [None, None]
    assert chosen("./latest").description.startswith("latest, a file")
    with pytest.raises(RefusalError, match=r"the file of this name, run the command again with --from \./abcd\."):
        chosen("abcd")


@pytest.mark.parametrize("damage", [b"", b"hello\n", bytes(4096), bytes(4096 + 32), bytes(100)])
def test_a_file_without_a_database_is_refused(damage: bytes) -> None:
    Path("x.db").write_bytes(damage)
    with pytest.raises(InvalidInputError, match=r"^x\.db is not a snapshot of etcd"):
        chosen("x.db")


@pytest.mark.parametrize(
    ("asked", "reason"),
    [
        (" ", "--from is empty"),
        ("folder", "folder is not a file on this machine"),
        ("none/x.db", "none/x.db is not a file on this machine"),
        ("x.db", "'x.db' is not a member, not a file on this machine, and not the ID of a backup"),
        ("~nobody-here/x.db", "~nobody-here/x.db cannot be read: "),
        ("x" * 300, "cannot be read: File name too long"),
    ],
)
def test_a_name_without_a_snapshot_is_refused_with_its_cause(asked: str, reason: str) -> None:
    Path("folder").mkdir()
    with pytest.raises(OperationError, match=reason) as error:
        chosen(asked)
    assert error.value.exit_code == 2


def test_a_file_whose_name_starts_the_id_of_one_backup_is_ambiguous() -> None:
    saved("99")
    with pytest.raises(InvalidInputError, match=r"(?s)is a file, and the start of.*--from \./99.*--from 99aa0011"):
        chosen("99")
    assert chosen("./99").backup == ""
