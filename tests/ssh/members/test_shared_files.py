"""Files that we edit but do not own, in the forms that people and tools leave behind."""

import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from etcd_cluster.advice.faults import with_sentences
from etcd_cluster.shell import library
from tests.helpers.directory import CLUSTER_FILES, Place
from tests.helpers.file_forms import FORMS, describe, immutable

BLOCK = CLUSTER_FILES["HOSTS_BLOCK"]
MOUNTS = "mountpoint() { [[ $2 != *fstab ]]; }; mount() { :; }; umount() { :; }; systemctl() { :; }"
# Each file: its text, a script that edits it, what that adds, and a script that takes the edit back.
EDITS = {
    "hosts": (
        "127.0.0.1 localhost\n\n192.0.2.9 mine # own\n",
        f"replace_hosts_block '{BLOCK}'",
        f"{BLOCK}\n",
        "replace_hosts_block ''",
    ),
    "fstab": (
        "# own\nLABEL=root\t/  ext4 defaults 0 1\n",
        f"{MOUNTS}; DISK=/srv; mount_own_disk /srv/home /srv/home",
        "/srv/home /opt/etcd/data none bind,nofail,x-systemd.requires-mounts-for=/srv 0 0\n",
        f"{MOUNTS}; unmount_own_disk /srv/home",
    ),
}


@pytest.fixture
def place(tmp_path: Path) -> Place:
    return Place(tmp_path)


def run(place: Place, commands: str) -> subprocess.CompletedProcess[str]:
    parts = "".join(map(library.source_line, ("for_commands", "hosts_file", "adoption_return")))
    places = f"HOSTS={place.hosts} ROOT=/opt/etcd LOCK={place.values['LOCK']}\n"
    script = places + library.with_parts(parts) + commands
    return subprocess.run(["bash", "-c", script], capture_output=True, text=True, env=place.environment)


@pytest.mark.parametrize("form", FORMS.values(), ids=FORMS)
@pytest.mark.parametrize("name", EDITS)
def test_an_edit_and_its_reversal_keep_all_other_lines(place: Place, name: str, form: Callable[[Path], object]) -> None:
    text, edit, added, reverse = EDITS[name]
    file = place.hosts.with_name(name)
    file.write_text(text)
    form(file)
    before = describe(file)
    for _ in range(2):
        assert run(place, edit).stderr == ""
        assert describe(file) == before._replace(lines=before.lines + added.split("\n")[:-1])
    assert run(place, reverse).stderr == ""
    assert describe(file) == before


@pytest.mark.parametrize("name", EDITS)
def test_an_immutable_file_is_named_and_needs_no_reversal(place: Place, name: str) -> None:
    text, edit, _, reverse = EDITS[name]
    file = place.hosts.with_name(name)
    file.write_text(text)
    with immutable(file):
        assert f"{file} is read-only or immutable" in with_sentences(run(place, edit).stderr)
        assert run(place, reverse).returncode == 0
    assert list(file.parent.glob("*.new")) == []


def test_a_missing_file_is_not_created_by_an_uninstallation(place: Place) -> None:
    place.hosts.unlink()
    assert run(place, "replace_hosts_block ''").returncode == 0
    assert not place.hosts.exists()


@pytest.mark.parametrize(
    ("found", "repaired"),
    [
        (f"192.0.2.9 mine{BLOCK}\n192.0.2.8 later\n", f"192.0.2.9 mine\n{BLOCK}\n192.0.2.8 later\n"),
        (f"::1 a# BEGIN etcd-cluster\n::2 b\n{BLOCK}\n", f"::1 a# BEGIN etcd-cluster\n::2 b\n{BLOCK}\n"),
        (f"{BLOCK}\n::1 a\n".replace("\n", "\r\n"), f"{BLOCK}\n::1 a\r\n"),
        (f"{BLOCK}\n::1 a\n{BLOCK}", f"{BLOCK}\n::1 a\n"),
        ("## BEGIN etcd-cluster\n## END etcd-cluster\n", f"## BEGIN etcd-cluster\n## END etcd-cluster\n{BLOCK}\n"),
    ],
    ids=["glued to an entry", "a glued marker without a block", "CRLF", "twice", "commented out"],
)
def test_a_block_is_recognized_in_a_damaged_file(place: Place, found: str, repaired: str) -> None:
    place.hosts.write_bytes(found.encode())
    assert place.update_firewall().stderr == ""
    assert place.hosts.read_bytes().decode() == repaired


def test_markers_in_the_wrong_order_delete_nothing(place: Place) -> None:
    text = "# END etcd-cluster\n# BEGIN etcd-cluster\n192.0.2.9 mine\n"
    place.hosts.write_text(text)
    assert "only one of the lines" in place.update_firewall().stderr
    assert place.hosts.read_text() == text


def test_a_name_that_the_host_resolves_gets_no_entry_unless_it_has_one(place: Place) -> None:
    place.update_firewall()
    (place.bin / "getent").write_text('#!/bin/bash\n[[ "$*" == "hosts m"[12] ]]\n')
    block = BLOCK.replace("192.0.2.1 m1", "192.0.2.7 m1\n192.0.2.2 m2\n192.0.2.3 m3")
    for _ in range(2):
        assert place.update_firewall(HOSTS_BLOCK=block).stderr == ""
        entries = place.hosts.read_text().splitlines()[2:-1]
        assert entries == ["192.0.2.7 m1", "# resolved elsewhere: 192.0.2.2 m2", "192.0.2.3 m3"]
    wants = place.root.parent / "multi-user.target.wants"
    wants.mkdir()
    (wants / "etcd-firewall.service").symlink_to("../etcd-firewall.service")
    assert " files\n" in place.run("observe", ENDPOINT="e", SECONDS_EACH="1").stdout, "the next run has nothing to do"
