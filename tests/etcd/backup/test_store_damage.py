"""A store that loses or changes a file, or is full, with both versions of the real restic."""

import os
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.etcd.real_store import RESTICS, RealStore, data, flip_a_bit_at

pytestmark = pytest.mark.engine
OLDEST, *_, NEWEST = RESTICS
with_both_versions = pytest.mark.parametrize("version", [pytest.param(OLDEST, marks=pytest.mark.soak), NEWEST])

PAGES = data(1, 3)
OTHER = data(2, 1)
DAMAGES: dict[str, tuple[str, Callable[[Path], None], str]] = {
    "data lost": ("data", Path.unlink, "was lost"),
    "data changed": ("data", lambda file: flip_a_bit_at(file, file.stat().st_size // 2), "was changed"),
    "data cut short": ("data", lambda file: os.truncate(file, file.stat().st_size - 1000), "was changed"),
    "index changed": ("index", lambda file: flip_a_bit_at(file, 50), "was changed"),
}


@pytest.fixture
def version() -> str:
    return "0.14"


@pytest.fixture
def host(tmp_path: Path, version: str) -> RealStore:
    return RealStore(tmp_path, version)


@with_both_versions
@pytest.mark.parametrize("damage", DAMAGES)
def test_damage_is_named_and_the_next_backup_is_whole_and_makes_the_previous_one_whole(
    host: RealStore, damage: str
) -> None:
    folder, spoil, message = DAMAGES[damage]
    previous = host.back_up(PAGES)
    file = host.files(folder)[0]
    spoil(file)
    new = host.back_up(PAGES)
    assert host.has_whole(new, PAGES)
    assert host.has_whole(previous, PAGES)
    assert host.ids() == [new, previous]
    named = f"the backup store was damaged: {file.relative_to(host.place)} {message}. Check the disks of the store"
    assert host.reason().startswith(f"{named}. The new backup is whole")
    if "lack data" in host.reason():  # no later backup has the small record of the previous one
        assert host.run("forget", previous).returncode == 0
    host.restic("check", "--read-data")


@pytest.mark.soak
@with_both_versions
def test_a_lost_index_is_written_again_although_this_host_has_it_in_its_cache(host: RealStore) -> None:
    previous = host.back_up(PAGES)
    host.files("index")[0].unlink()
    host.back_up(OTHER)
    assert "a file in index/ was lost" in host.reason()
    assert host.has_whole(previous, PAGES)


@pytest.mark.soak
@with_both_versions
def test_a_host_without_a_cache_makes_a_backup_although_the_index_was_changed(host: RealStore) -> None:
    previous = host.back_up(PAGES)
    flip_a_bit_at(host.files("index")[0], 50)
    shutil.rmtree(host.root / "backup/cache")
    assert host.has_whole(host.back_up(OTHER), OTHER)
    assert host.has_whole(previous, PAGES)


@pytest.mark.soak
@with_both_versions
def test_a_repair_keeps_the_whole_data_of_a_changed_file(host: RealStore) -> None:
    """The record of the first backup is in the same file as its snapshot, and no later backup has it."""
    previous = host.back_up(PAGES)
    file = host.files("data")[0]
    flip_a_bit_at(file, file.stat().st_size // 2)
    host.back_up(PAGES)
    assert b'"hashkv": 12' in host.restic("dump", previous, f"{host.root}/backup/snapshot/record.json")
    host.back_up(PAGES)
    assert host.reason() == ""


@pytest.mark.parametrize(("version", "place"), [("0.14", 1), ("0.18", 0)], ids=["directories", "data"])
@pytest.mark.soak
def test_a_backup_that_lacks_data_is_named_with_a_way_out_but_not_deleted(host: RealStore, place: int) -> None:
    previous = host.back_up(PAGES)
    host.files("data")[place].unlink()
    for _ in range(2):
        new = host.back_up(OTHER)
        assert f"hese backups lack data, so their restore or their drill fails: {previous}. " in host.reason()
    assert f"run '{host.root}/backup/bin/forget {previous}'" in host.reason()
    assert previous in host.ids()
    assert host.has_whole(new, OTHER)
    assert host.run("forget", previous).stdout == f"these backups were deleted: {previous}\n"
    host.back_up(OTHER)
    assert host.reason() == ""
    host.restic("check", "--read-data")


@pytest.mark.soak
def test_a_file_that_is_put_back_makes_its_backup_whole(host: RealStore) -> None:
    previous = host.back_up(PAGES)
    file = host.files("data")[0]
    copy = file.rename(host.root / "copy")
    host.back_up(OTHER)
    copy.rename(file)
    assert host.run("repair").returncode == 0
    assert host.has_whole(previous, PAGES)


@pytest.mark.soak
@with_both_versions
def test_a_changed_description_of_a_backup_is_named_and_does_not_stop_backups(host: RealStore) -> None:
    host.back_up(PAGES)
    [file] = host.files("snapshots")
    flip_a_bit_at(file, 50)
    shutil.rmtree(host.root / "backup/cache")
    assert host.has_whole(host.back_up(PAGES), PAGES)
    assert f"cannot be restored: snapshots/{file.name}. Delete these files" in host.reason()
    file.unlink()
    host.back_up(PAGES)
    assert host.reason() == ""


@pytest.mark.soak
def test_a_backup_reads_no_data_of_other_backups(host: RealStore) -> None:
    host.back_up(PAGES)
    flip_a_bit_at(host.files("data")[0], 1 << 20)
    host.back_up(OTHER)
    assert host.reason() == ""
    assert " was changed" in host.run("repair").stderr


def test_the_last_backup_that_can_be_read_is_not_deleted_by_hand(host: RealStore) -> None:
    whole = host.back_up(OTHER)
    host.back_up(PAGES)
    host.files("data")[0].unlink()
    assert host.run("forget", whole).stderr.startswith("no other backup can be read back, so nothing was deleted")
    assert host.run("forget", ".*").stderr.startswith("the backup store has no backup .* of prod")
    assert host.has_whole(whole, OTHER)


@pytest.fixture
def small(tmp_path: Path, version: str) -> Iterator[RealStore]:
    """A host whose store has room for five backups of 1 MiB."""
    disk = tmp_path / "disk"
    disk.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=5800k", "store", disk], check=True)
    try:
        yield RealStore(tmp_path, version, disk / "repository")
    finally:
        subprocess.run(["umount", disk], check=True)


def keep_only_the_last_three(host: RealStore) -> None:
    host.settings(KEEP_LAST="3", KEEP_WITHIN="0h")


@pytest.mark.soak
@with_both_versions
def test_a_full_store_gets_free_with_a_smaller_keep(small: RealStore) -> None:
    previous = [small.back_up(data(seed, 1)) for seed in range(5)]
    small.holds(data(9, 1))
    assert "set backup.keep to fewer backups, then run 'pulumi up'" in small.run("backup", "now").stderr
    assert small.ids() == previous[::-1]
    keep_only_the_last_three(small)
    new = small.back_up(data(9, 1))
    assert small.has_whole(new, data(9, 1))
    assert (small.ids(), small.reason()) == ([new, previous[4], previous[3]], "")


@pytest.mark.soak
def test_a_full_store_keeps_the_last_backup_that_can_be_read(small: RealStore) -> None:
    whole = [small.back_up(data(seed, 1)) for seed in range(2)][-1]
    before = small.files("data")
    for seed in range(2, 5):
        small.back_up(data(seed, 1))
    for file in set(small.files("data")[:5]) - set(before):
        flip_a_bit_at(file, 1 << 19)
    keep_only_the_last_three(small)
    small.holds(data(9, 4))
    assert small.run("backup", "now").returncode == 2
    assert small.ids()[3:] == [whole]
    assert small.has_whole(whole, data(1, 1))
