"""A host keeps the files that a rollback or a pending rollout can need, and no others."""

import os

from tests.helpers.directory import Place


def install(place: Place, number: int) -> None:
    place.settings(f"s{number}")
    place.upload(f"settings/s{number}/.sums", "")
    os.utime(place.root / f"settings/s{number}", (number, number))


def roll_out(place: Place, number: int) -> None:
    file_set = {"REVISION": f"r{number}", "SETTINGS": f"s{number}", "CREDENTIALS": "c", "RELEASE": "1", "RESTART": "r"}
    for script in ("switch_file_set", "mark_last_good"):
        done = place.run(script, RESTARTED="no", **file_set)
        assert done.returncode == 0, done.stderr


def test_changes_of_a_setting_leave_nothing_behind(place: Place) -> None:
    place.upload("initial.yml", "")
    place.upload("settings/of-somebody-else/file", "")
    os.utime(place.root / "settings/of-somebody-else", (0, 0))
    for release in ("0", "restic-1"):
        place.upload(f"releases/{release}/.sums", "")
        os.utime(place.root / f"releases/{release}", (0, 0))
    for number in range(1, 9):
        install(place, number)
    for number in (1, 2, 3, 5, 6):  # 4 failed on another member, and 7 and 8 still wait
        roll_out(place, number)
    assert sorted(os.listdir(place.root / "settings")) == ["of-somebody-else", "s3", "s5", "s6", "s7", "s8"]
    assert sorted(os.listdir(place.root / "releases")) == ["1", "restic-1"]
