"""When the timer takes a defragmentation for worth it, and how the timer and the commands do one."""

import json
import subprocess
from pathlib import Path

import pytest

from tests.etcd.cases import RELEASES
from tests.helpers.directory import Place
from tests.ssh.real_member import running

RULE = Path(__file__).parents[2] / "etcd_cluster/etcd/defrag/members.awk"
MB = 10**6


def judged(status):
    command = ["awk", "-v", f"quota={8000 * MB}", "-f", RULE]
    return subprocess.run(command, input=status, capture_output=True, text=True, check=True).stdout.split()


@pytest.mark.parametrize(
    ("size", "used", "worth"),
    [(100, 55, "yes"), (100, 56, "no"), (99, 1, "no"), (6401, 5700, "yes"), (6400, 5700, "no"), (7000, 6300, "no")],
)
def test_a_database_needs_much_unused_space_or_some_near_its_quota(size, used, worth):
    fields = {"header": {"member_id": 2**64 - 1}, "dbSize": size * MB, "leader": 2**64 - 2, "dbSizeInUse": used * MB}
    status = json.dumps([{"Endpoint": "", "Status": fields}], separators=(",", ":"))
    assert judged(status) == [str(2**64 - 1), "follower", worth, str(size * MB), str(used * MB)]


@pytest.mark.engine
@pytest.mark.parametrize("version", RELEASES)
def test_every_minor_version_reports_what_the_rule_needs(version, tmp_path):
    with running(version, tmp_path / "data") as member:
        _, role, worth, size, used = judged(member.etcdctl("endpoint", "status", "--write-out=json"))
    assert (role, worth) == ("leader", "no")
    assert 0 < int(used) <= int(size)


def defragment(place, sync):
    place.upload("current/bin/etcdctl", f'#!/bin/bash\necho "${{@: -1}}" >>{place.root}/log\n')
    (place.bin / "sync").write_text(f'#!/bin/bash\n[ "$1" != --version ] || exit 0\n{sync}\n')
    for program in (place.root / "current/bin/etcdctl", place.bin / "sync"):
        program.chmod(0o755)
    return place.run("defrag", MAINTENANCE=f"{place.root}/lock", ENDPOINT="", USED="1", SECONDS_EACH="9")


def test_the_directory_of_the_new_database_is_synced_after_a_defragmentation(tmp_path):
    place = Place(tmp_path)
    assert defragment(place, f'echo "sync $*" >>{place.root}/log').returncode == 0
    assert (place.root / "log").read_text().splitlines() == ["defrag", f"sync {place.root}/data/member/snap"]


def test_a_defragmentation_that_does_not_reach_the_disk_is_no_success(tmp_path):
    done = defragment(Place(tmp_path), "echo 'Input/output error' >&2; exit 1")
    assert done.returncode == 66
    assert done.stderr.startswith("the new database may not be on the disk yet: Input/output error.\nCheck the disk")
