"""When the timer takes a defragmentation for worth it."""

import json
import subprocess
from pathlib import Path

import pytest

from tests.etcd.cases import RELEASES
from tests.operations.ssh.real_member import running

RULE = Path(__file__).parents[2] / "etcd/defrag/members.awk"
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
