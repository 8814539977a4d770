"""What inspect.sh reports about the backup store of its host."""

import os

import pytest

from etcd_cluster.components.members.backup import previous_repository, repository
from etcd_cluster.observe.inspection import parse_inspection
from tests.helpers.directory import Place


def doubts(place: Place, store: str, *, tried_at: int = 2000) -> tuple[str, ...]:
    place.settings("s")
    place.bootstrap("r", "s")
    for name, time in {"repository": 1000, "settings": 1000, "backup.json": tried_at}.items():
        place.upload(f"backup/{name}", f"{store}\n")
        os.utime(place.root / "backup" / name, (time, time))
    return parse_inspection(place.run("inspect", PORTS="2379 2380", ENDPOINT="").stdout).store


def test_a_result_from_before_the_installation_proves_nothing(place: Place) -> None:
    assert doubts(place, "s3:https://store/etcd", tried_at=500) == ("untried",)


def test_a_directory_must_contain_the_repository(place: Place) -> None:
    store = place.root / "share"
    store.mkdir()
    assert doubts(place, str(store)) == ("unwritable",)
    (store / "keys").mkdir()
    assert doubts(place, str(store)) == ()


@pytest.mark.parametrize("path", ["a#b", "a?b", "a%20b"])
def test_only_the_path_that_an_earlier_release_used_is_reported(place: Place, path: str) -> None:
    store = f"sftp:keeper@store:/{path}"
    assert doubts(place, previous_repository(store)) == ("former_path",)
    assert doubts(place, repository(store)) == ()
