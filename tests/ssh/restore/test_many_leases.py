"""What a restore does with many leases in a real etcd, and how many processes it starts for them."""

import asyncio
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.apply import stale_locks
from etcd_cluster.snapshot.contents import file_reader, read_leases
from etcd_cluster.state.restores import SnapshotClients
from tests.etcd.cases import RELEASES
from tests.helpers.directory import Place
from tests.ssh.real_member import Running, running
from tests.ssh.restore.lease_setup import PlaceAsHosts, delete_locks, relay_without_tls

pytestmark = pytest.mark.engine

KUBERNETES = SnapshotClients(kubernetes=("/registry/",))
UNUSED = range(1000, 1130)  # too many to check one by one
LOCKS = {  # key -> the ID of its lease
    b"\0": 1,
    b"--limit=1": -2,
    b"/a": 2**63 - 1,
    b"/a\0": -(2**63),
    b'/b "Lease" : 1000\n"Key" : "z"': 5,
    b"/c ('\\": 6,
    "/d/é\u2028".encode(): 7,
    b"\xff\xff": 8,
}
FAIL_AT = """
input=$(cat; echo .)
exec <<<"${{input%.}}"
[[ "$* $input" != *'{request}'* ]] || {{ echo 'Error: etcdserver: no leader' >&2; exit 1; }}
"""


@pytest.fixture
def member(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Running]:
    with running(getattr(request, "param", RELEASES[1]), tmp_path / "data") as member:
        yield member


def leases_of(member: Running) -> set[int]:
    return {int(line, 16) for line in member.etcdctl("lease", "list").splitlines()[1:]}


def checked_leases(requests: list[str]) -> list[int]:
    return sorted(int(request.split()[-1], 16) for request in requests if "timetolive" in request)


@pytest.mark.parametrize(
    ("member", "keys_per_request"), [*zip(RELEASES, (2, 2000, 1), strict=True)], indirect=["member"]
)
def test_only_leases_with_keys_start_a_process(
    place: Place, member: Running, keys_per_request: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stale_locks, "KEYS_PER_REQUEST", keys_per_request)
    member.grant([*UNUSED, *LOCKS.values(), 20], 3600)
    member.grant([21], 3601)
    member.put({b"/released": UNUSED[0]})
    member.put(LOCKS | {b"/released": 0, b"/registry/events/a": 20, b"/shared": 20, b"/cache": 21})

    requests = delete_locks(place, member, KUBERNETES)

    assert checked_leases(requests) == sorted([*LOCKS.values(), 20, 21])
    assert len(requests) < 60
    assert leases_of(member) == {*UNUSED, 20, 21}
    left = member.etcdctl("get", "", "--prefix", "--keys-only").split()
    assert left == ["/cache", "/registry/events/a", "/released", "/shared"]


def test_the_keys_are_not_listed_for_a_few_leases(
    place: Place, member: Running, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stale_locks, "LEASES_PER_SCRIPT", 2)
    monkeypatch.setattr(stale_locks, "KEYS_PER_REQUEST", 10)
    member.grant([1, 2, 3, 4], 600)
    member.put({b"/data/%d" % number: 0 for number in range(100)} | {b"/lock": 1})
    assert [request for request in delete_locks(place, member, KUBERNETES) if "txn" in request] == []
    assert leases_of(member) == {2, 3, 4}


def test_leases_with_keys_show_progress(
    place: Place, member: Running, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(stale_locks, "LEASES_PER_SCRIPT", 10)
    monkeypatch.setattr(stale_locks, "LEASES_PER_CONNECTION", 10)
    relay_without_tls(place)
    member.grant([*UNUSED, *range(1, 22)], 600)
    member.put({b"/locks/%d" % lease: lease for lease in range(1, 22)})
    delete_locks(place, member, KUBERNETES)
    assert re.findall(r"\d+ of \d+", capsys.readouterr().err) == ["0 of 21", "10 of 21", "20 of 21"]
    assert leases_of(member) == {*UNUSED}


@pytest.mark.parametrize("member", RELEASES, indirect=True)
@pytest.mark.parametrize("most_bytes", [0, 900, 1 << 30], ids=["no answer", "some answers", "all answers"])
def test_many_locks_share_connections_and_etcdctl_takes_over_if_they_get_no_answer(
    place: Place, member: Running, monkeypatch: pytest.MonkeyPatch, most_bytes: int
) -> None:
    monkeypatch.setattr(stale_locks, "LEASES_PER_SCRIPT", 2)
    relay_without_tls(place, most_bytes)
    member.grant([*UNUSED, *LOCKS.values(), 20], 3600)
    member.grant([21], 3601)
    member.put(LOCKS | {b"/registry/events/a": 20, b"/shared": 20, b"/cache": 21})

    repeated = checked_leases(delete_locks(place, member, KUBERNETES))

    assert bool(repeated) == (most_bytes == 0)
    assert leases_of(member) == {*UNUSED, 20, 21}


def test_a_failed_request_is_an_error_and_the_next_run_finishes(place: Place, member: Running) -> None:
    member.grant([*UNUSED, 1], 600)
    member.put({b"/lock": 1})
    for request in ("lease list", "--count-only", "--limit", "--sort-by", "timetolive", "revoke"):
        with pytest.raises(ScriptError, match="no leader"):
            delete_locks(place, member, KUBERNETES, FAIL_AT.format(request=request))
    delete_locks(place, member, KUBERNETES)
    assert leases_of(member) == {*UNUSED}


def test_the_leases_of_a_snapshot_are_read_with_few_scripts(place: Place, member: Running, tmp_path: Path) -> None:
    leases = range(2**62, 2**62 + 800)  # more than 8 pages
    member.grant(leases, 600)
    member.etcdctl("snapshot", "save", tmp_path / "etcd.db")
    hosts = PlaceAsHosts(place)
    assert asyncio.run(read_leases(file_reader("m1", str(tmp_path / "etcd.db"), hosts))) == dict.fromkeys(leases, 600)
    assert len(hosts.scripts) <= 4
