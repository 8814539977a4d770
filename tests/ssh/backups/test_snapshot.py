"""The script that keeps a snapshot before an upgrade or a downgrade."""

import os
import subprocess

import pytest

from tests.helpers.directory import Place
from tests.helpers.snapshots import DAMAGES, Damage, snapshot_file


def kept(place: Place, snapshot: bytes) -> subprocess.CompletedProcess[str]:
    """Runs the script; etcdctl saves this snapshot."""
    place.settings("s")
    place.bootstrap("one", "s")
    place.upload("given", "")
    (place.root / "given").write_bytes(snapshot)
    for name, text in {"etcdctl": f'cp {place.root}/given "${{@: -1}}"', "etcdutl": "exit 0"}.items():
        place.upload(f"releases/1/{name}", f"#!/bin/bash\n{text}\n")
        (place.root / "releases/1" / name).chmod(0o755)
    return place.run("snapshot", ENDPOINT="e", NAME="before.db", SIZE="1", SECONDS_EACH="1")


def test_only_the_complete_snapshot_stays_and_files_of_a_killed_run_are_deleted(place: Place) -> None:
    for name in ("before.db.new", "earlier.db.new.part", "by-hand.db.part"):
        place.upload(f"snapshots/{name}", "")
    done = kept(place, snapshot_file())
    assert (done.stdout, done.stderr) == (f"{place.root}/snapshots/before.db\n", "")
    assert {path.name for path in (place.root / "snapshots").iterdir()} == {"before.db", "by-hand.db.part"}


@pytest.mark.parametrize("damage", DAMAGES)
def test_a_damaged_snapshot_is_refused_and_the_previous_one_stays(place: Place, damage: Damage) -> None:
    place.upload("snapshots/before.db", "previous")
    done = kept(place, damage(snapshot_file()))
    assert done.returncode == 66
    assert "the checksum of the new snapshot is wrong" in done.stderr
    assert [path.read_text() for path in (place.root / "snapshots").iterdir()] == ["previous"]


def test_the_space_that_a_killed_run_uses_counts_as_free_because_the_next_snapshot_deletes_its_files(
    place: Place,
) -> None:
    def room() -> int:
        printed = place.run("observe", ENDPOINT="e", SECONDS_EACH="1").stdout
        return int(printed.partition(" snapshot_room\n")[2].split()[0])

    before = room()
    place.upload("snapshots/before.db.new.part", "")
    os.truncate(place.root / "snapshots/before.db.new.part", 1 << 43)
    assert before > 0
    assert room() > 1 << 43
