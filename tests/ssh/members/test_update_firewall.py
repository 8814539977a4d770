"""The script update_firewall.sh on a host that is only a directory."""

from pathlib import Path

import pytest

from etcd_cluster.etcd.firewall import members_in
from tests.helpers.directory import CLUSTER_FILES, Place

AFTER = ("ExecStartPost", "ExecStopPost", "ExecReload")  # each empties the ruleset


@pytest.fixture
def place(tmp_path: Path) -> Place:
    return Place(tmp_path)


def test_the_members_are_a_block_in_etc_hosts_that_is_replaced_as_a_whole(place: Place) -> None:
    assert place.update_firewall().stderr == ""
    place.hosts.write_text(place.hosts.read_text() + "192.0.2.9 mine\n")
    assert place.update_firewall(HOSTS_BLOCK="# BEGIN etcd-cluster\n192.0.2.2 m2\n# END etcd-cluster").returncode == 0
    assert place.hosts.read_text().splitlines() == [
        "127.0.0.1 localhost",
        "# BEGIN etcd-cluster",
        "192.0.2.2 m2",
        "# END etcd-cluster",
        "192.0.2.9 mine",
    ]


def test_a_mounted_etc_hosts_stays_the_same_file_when_it_grows_and_shrinks(place: Place) -> None:
    (place.bin / "mountpoint").write_text("#!/bin/bash\n")  # only root can mount
    (place.bin / "mountpoint").chmod(0o755)
    source = place.hosts.with_name("source")
    source.hardlink_to(place.hosts)
    short = CLUSTER_FILES["HOSTS_BLOCK"]
    for block in (short.replace("m1", "m1\n192.0.2.2 m2"), short):
        assert place.update_firewall(HOSTS_BLOCK=block).stderr == ""
        assert source.read_text() == f"127.0.0.1 localhost\n{block}\n"


def test_a_missing_etc_hosts_is_created(place: Place) -> None:
    place.hosts.unlink()
    assert place.update_firewall().stderr == ""
    assert place.hosts.read_text() == CLUSTER_FILES["HOSTS_BLOCK"] + "\n"


def test_half_a_block_in_etc_hosts_is_an_error_and_is_not_changed(place: Place) -> None:
    place.hosts.write_text("# BEGIN etcd-cluster\n192.0.2.1 m1\n192.0.2.9 mine\n")
    done = place.update_firewall()
    assert done.returncode == 66
    assert "only one of the lines" in done.stderr
    assert "mine" in place.hosts.read_text()


def test_the_firewall_table_is_reloaded_and_never_missing(place: Place) -> None:
    place.update_firewall()
    assert "reload-or-restart etcd-firewall.service" in (place.bin / "systemctl.log").read_text()
    assert "delete" not in (place.bin / "nft.log").read_text()
    assert "etcd.service" not in (place.bin / "systemctl.log").read_text().replace("etcd-firewall.service", "")


def test_a_table_is_outdated_if_a_start_of_nftables_would_delete_it(place: Place) -> None:
    place.update_firewall()
    again, boot = place.root.parent / "nftables.service.d/etcd-cluster.conf", "multi-user.target.wants"
    load = f"-nft -f {place.root}/firewall.nft"
    assert again.read_text().splitlines()[1:] == ["[Service]", *(f"{when}={load}" for when in AFTER)]
    (place.root.parent / boot).mkdir()
    (place.root.parent / boot / "etcd-firewall.service").symlink_to("../etcd-firewall.service")
    looked = [place.run("observe", ENDPOINT="e", SECONDS_EACH="1").stdout]
    again.unlink()
    looked.append(place.run("observe", ENDPOINT="e", SECONDS_EACH="1").stdout)
    assert [" files\n" in said for said in looked] == [True, False]


@pytest.mark.parametrize(
    ("load", "outdated", "drop_in", "reloads"),
    [
        ("loaded", "no", True, False),
        ("loaded", "yes", True, True),
        ("loaded", "no", False, True),
        ("not-found", "no", True, True),
    ],
)
def test_systemd_is_reloaded_only_if_it_has_not_read_the_units(place, load, outdated, drop_in, reloads):
    shown = f"LoadState={load} NeedDaemonReload={outdated} LoadState=loaded {place.values['AFTER_FLUSH'] * drop_in}"
    (place.bin / "systemctl").write_text(f'#!/bin/bash\necho "$*" >>"$0.log"\necho {shown}\n')
    assert place.update_firewall().returncode == 0
    assert ("daemon-reload" in (place.bin / "systemctl.log").read_text()) == reloads


def test_another_member_does_not_change_the_unit_files(place: Place) -> None:
    units = [Path(place.values[name]) for name in ("FIREWALL_UNIT", "AFTER_FLUSH")]
    place.update_firewall()
    before = [unit.stat().st_mtime_ns for unit in units]
    assert place.update_firewall(ENDPOINTS="https://192.0.2.2:2379").returncode == 0
    assert [unit.stat().st_mtime_ns for unit in units] == before


def test_without_nft_the_error_names_the_missing_package(place: Place) -> None:
    (place.bin / "nft").unlink()
    done = place.update_firewall()
    assert done.returncode == 66
    assert "Install the package nftables" in done.stderr


def observed_peers(place: Place) -> tuple[str, ...]:
    printed = place.run("observe", ENDPOINT="e", SECONDS_EACH="1").stdout
    return members_in(printed.partition(" peers\n")[2])


def test_the_members_are_known_after_cloud_init_has_rewritten_etc_hosts(place: Place) -> None:
    place.update_firewall()
    place.hosts.write_text("127.0.1.1 db1\n")
    assert observed_peers(place) == ("m1",)


def test_a_host_of_an_earlier_release_has_its_members_only_in_etc_hosts(place: Place) -> None:
    place.update_firewall()
    (place.root / "members").unlink()
    assert observed_peers(place) == ("m1",)
