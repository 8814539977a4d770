"""What a host reports of its installation, in a directory."""

import json
import shutil
from pathlib import Path

import pytest

from etcd_cluster.observe.parse import parse_host
from etcd_cluster.state.inventory import LAST_SETUP, Inventory
from etcd_cluster.state.observed import Identity, ObservedHost
from tests.helpers.desired_states import etcd
from tests.helpers.directory import Place

pytestmark = pytest.mark.slow

STORES = ("releases/1", "settings/s", "credentials/c")


@pytest.fixture
def place(tmp_path: Path) -> Place:
    made = Place(tmp_path)
    made.settings("s")
    for store in STORES:
        made.upload(f"{store}/.sums", "".join(f"0  {path.name}\n" for path in (made.root / store).iterdir()))
    assert made.bootstrap("one", "s").returncode == 0
    (made.root / "initial.yml").unlink()  # it has no valid settings
    return made


def observed(place: Place) -> ObservedHost:
    printed = place.run("observe", ENDPOINT="e", SECONDS_EACH="1", STORES=" ".join(STORES))
    host = parse_host(etcd("m1"), printed.stdout)
    assert isinstance(host, ObservedHost), printed.stderr
    return host


def inventory(place: Place) -> Inventory:
    return Inventory.read(place.run("inventory").stdout)


def delete(path: Path) -> None:
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink()


@pytest.mark.parametrize("lost", ["releases/1", "releases/1/etcdctl", "settings/s/.sums", "credentials/c/server.crt"])
def test_a_deleted_or_incomplete_store_is_missing_for_the_plan_and_for_pulumi(place: Place, lost: str) -> None:
    [store] = [str(place.root / store) for store in STORES if lost.startswith(store)]
    assert not inventory(place).is_missing(store)
    delete(place.root / lost)
    assert observed(place).missing == (store, "the user etcd")  # the directory has no such user
    assert inventory(place).is_missing(store)


@pytest.mark.parametrize("lost", ["../etcd.service", "ssl", "revisions/one", "revisions/one/cfg/etcd.yml"])
def test_a_file_set_is_not_current_without_its_unit_and_its_links(place: Place, lost: str) -> None:
    assert observed(place).current == "one"
    delete(place.root / lost)
    assert observed(place).current is None


def test_a_listed_file_is_missing_if_it_is_deleted_but_not_if_it_is_masked(place: Place) -> None:
    (place.root / "masked.timer").symlink_to("/dev/null")
    place.upload("installed", f"{place.root}/masked.timer\n{place.root}/deleted.timer\n")
    assert inventory(place).missing_files == (f"{place.root}/deleted.timer",)


def test_a_host_is_certainly_of_a_stack_only_with_its_recorded_member_and_without_a_takeover(place: Place) -> None:
    assert not inventory(place).is_own("")
    identity = Identity(cluster_id="c1", member_id="1", token="c-own-1")
    place.upload("identity.json", json.dumps(identity.model_dump()))
    assert inventory(place).is_own("c-own")
    assert not inventory(place).is_own("c-other")
    place.upload("former/stage", "stopped c-own-1")
    assert not inventory(place).is_own("c-own")


def test_a_host_without_a_member_does_not_look_empty_while_its_disk_is_not_mounted(tmp_path: Path) -> None:
    place = Place(tmp_path)
    for name, text in {"findmnt": "true", "mountpoint": "false", "systemctl": "echo LoadState=not-found"}.items():
        (place.bin / name).write_text(f"#!/bin/sh\n{text}\n")
        (place.bin / name).chmod(0o755)
    assert observed(place).unmounted == str(place.root / "data")


@pytest.mark.parametrize(
    ("recorded", "is_missing"), [("SETUP_DIGEST=ab\n", False), ("SETUP_DIGEST=cd\n", True), ("", False)]
)
def test_a_host_with_another_setup_than_the_recorded_one_is_installed_again(
    place: Place, recorded: str, is_missing: bool
) -> None:
    place.upload("installed", "")
    place.upload("installed.digest", "ab\n")
    assert (LAST_SETUP in inventory(place).missing("", recorded)) == is_missing
