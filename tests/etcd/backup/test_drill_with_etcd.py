"""The verdict of a drill on snapshots of a real etcd, with stand-ins for restic and systemd."""

import http.client
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.etcd.cases import EACH_RELEASE
from tests.etcd.drill_host import NEW_NETWORK, SYSTEMD_RUN, Drilled
from tests.etcd.releases import release
from tests.ssh.real_member import Running, running

pytestmark = pytest.mark.engine


@pytest.fixture(params=EACH_RELEASE)
def member(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Running]:
    """A member after two writes, at revision 3."""
    with running(request.param, tmp_path / "member") as member:
        member.etcdctl("put", "a", 1)
        member.etcdctl("put", "a", 2)
        yield member


@pytest.fixture
def host(member: Running, tmp_path: Path) -> Drilled:
    """A host with the programs of the member. Its sandbox has a network of its own, with an interface tunl0."""
    host = Drilled(tmp_path / "host")
    host.program(host.root / "path/systemd-run", SYSTEMD_RUN.replace('60 "$@"', f'60 {NEW_NETWORK} "$@"'))
    for program in host.bin.iterdir():
        program.unlink()
    for name in ("etcd", "etcdctl", "etcdutl"):
        (host.bin / name).symlink_to(release(member.version) / name)
    return host


def save(member: Running, host: Drilled, *options: str) -> None:
    (host.store / "etcd.db").unlink()
    member.etcdctl("snapshot", "save", host.store / "etcd.db", *options)


def record(member: Running, *options: str) -> dict[str, int]:
    """What a backup records. Earlier releases always asked with --rev."""
    [answer] = json.loads(member.etcdctl("endpoint", "hashkv", "--write-out=json", *options))
    hashed = answer["HashKV"]
    return {"revision": 3, "count": 1, "hashkv": hashed["hash"], "compact_revision": hashed["compact_revision"]}


def drill(host: Drilled, values: dict[str, Any]) -> tuple[str, str]:
    host.record(**values)
    result = json.loads(host.drill().stdout)
    return result["ended"], result["reason"]


@pytest.mark.parametrize("compacted", ["before the snapshot", "after the snapshot"])
def test_the_hash_is_compared_if_the_newest_revision_is_compacted(
    member: Running, host: Drilled, compacted: str
) -> None:
    save(member, host)
    member.etcdctl("compaction", "--physical", 3)
    if compacted == "before the snapshot":
        save(member, host)
    assert drill(host, record(member)) == ("passed", "")
    ended, reason = drill(host, record(member) | {"hashkv": 1})
    assert (ended, reason.partition(":")[0]) == ("failed", "the restored data differs from that of the cluster")


def test_such_a_backup_of_an_earlier_release_passes_and_the_drill_says_what_it_compared(
    member: Running, host: Drilled
) -> None:
    member.etcdctl("compaction", "--physical", 3)
    save(member, host)
    ended, reason = drill(host, record(member, "--rev=3"))
    assert ended == "passed"
    assert "The hash was not compared" in reason
    assert drill(host, record(member, "--rev=3") | {"count": 2})[0] == "failed"


def raise_alarm(member: Running, alarm: str) -> None:
    """etcdctl cannot do this, but the gateway of the member can."""
    request = {"action": "ACTIVATE", "memberID": member.status()["MemberID"], "alarm": alarm}
    connection = http.client.HTTPConnection(member.endpoint.removeprefix("http://"), timeout=30)
    connection.request("POST", "/v3/maintenance/alarm", json.dumps(request))
    assert connection.getresponse().status == 200
    connection.close()


def test_a_backup_from_the_time_of_a_corrupt_alarm_fails_unless_a_majority_had_its_hash(
    member: Running, host: Drilled
) -> None:
    raise_alarm(member, "NOSPACE")
    save(member, host)
    assert drill(host, record(member)) == ("passed", ""), "a full database has good data"
    raise_alarm(member, "CORRUPT")
    save(member, host)
    ended, reason = drill(host, record(member))
    assert (ended, reason.partition(",")[0]) == ("failed", "the backup was made during the alarm CORRUPT")
    assert drill(host, record(member) | {"confirmed": True}) == ("passed", "")


def test_a_backup_with_authentication_is_compared_like_any_other(member: Running, host: Drilled) -> None:
    values = record(member)
    member.etcdctl("user", "add", "root:of-this-test")
    member.etcdctl("user", "grant-role", "root", "root")
    member.etcdctl("auth", "enable")
    save(member, host, "--user=root:of-this-test", "--command-timeout=25s", "--dial-timeout=25s")
    assert drill(host, values) == ("passed", "")
    assert drill(host, values | {"count": 2}) == (
        "failed",
        "the number of keys at revision 3 is 1 after the restore, but was 2",
    )
