"""The keys of clients in a real snapshot, and the end of their locks in a real etcd."""

import asyncio
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.snapshot.clients import read_snapshot_clients
from etcd_cluster.state.restores import SnapshotClients
from tests.etcd.cases import RELEASES
from tests.etcd.releases import clean, release
from tests.helpers.directory import Place
from tests.ssh.real_member import Running, running
from tests.ssh.restore.lease_setup import PlaceAsHosts, delete_locks

LEASES = {
    "/my db/orders/leader": 600,
    "lock": 3600,
    "cilium/.locks/a/b": 600,
    "/cache/pages/1": 3601,
    "/k8s/events/default/a": 600,
}
SHARED_LEASES = [
    (*(f"/app/{number}" for number in range(20)), "/k8s/y"),  # etcd lists the keys of a lease in any order
    ("/k8s/z", "/other/x"),
    ("/etcd-cluster/defrag", "/beside/x"),
    ("/named /k8s/x",),
]
OTHERS = {
    "/my db/orders/initialize": "7453000000000000001",
    "/my db/orders/sync": "{}",
    "/app/initialize": "true",
    "/k8s/namespaces/kube-system": "k8s",
    "/ends/like/a/lease": '{"ttl":30}',
    "/text": "/registry/pods",
}


def clients_in(place: Place, file: Path) -> SnapshotClients:
    return asyncio.run(read_snapshot_clients("m1", str(file), PlaceAsHosts(place), 60))


def put_leased(member: Running, key: str, seconds: int, value: str) -> str:
    lease = member.etcdctl("lease", "grant", seconds).split()[1]
    member.etcdctl("put", key, value, "--lease", lease)
    return lease


@pytest.mark.engine
@pytest.mark.parametrize("version", RELEASES)
def test_the_locks_that_are_named_are_those_that_end(place: Place, tmp_path: Path, version: str) -> None:
    file = tmp_path / "etcd.db"
    with running(version, tmp_path / "data") as member:
        lease = put_leased(member, "/first/lock", 600, "")
        member.etcdctl("snapshot", "save", file)  # so few keys have no page of their own
        assert clients_in(place, file) == SnapshotClients(locks=("/first/",))
        member.etcdctl("lease", "revoke", lease)
        for key, seconds in LEASES.items():
            put_leased(member, key, seconds, "several pages\n" * 700)
        for first, *others in SHARED_LEASES:
            lease = put_leased(member, first, 600, "")
            for key in others:
                member.etcdctl("put", key, "", "--lease", lease)
        unused = member.etcdctl("lease", "grant", 600).split()[1]
        for key, value in OTHERS.items():
            member.etcdctl("put", key, value)
        member.etcdctl("snapshot", "save", file)
        assert clients_in(place, file) == SnapshotClients(
            patroni=("/my db/orders/",),
            kubernetes=("/k8s/",),
            locks=("/beside/", "/my db/orders/", "/named /k8s/", "cilium/.locks/", "lock"),
            lasting=("/cache/pages/",),
        )

        clients = SnapshotClients(patroni=("/my db/orders/",), kubernetes=("/k8s/",))
        delete_locks(place, member, clients)
        left = member.etcdctl("get", "", "--prefix", "--keys-only").splitlines()
        assert unused in member.etcdctl("lease", "list")
    assert {*LEASES, *OTHERS} - {*left} == {"/my db/orders/leader", "/my db/orders/sync", "lock", "cilium/.locks/a/b"}
    assert [keys for keys in SHARED_LEASES if set(keys) <= {*left}] == SHARED_LEASES[:2]


@pytest.mark.engine
def test_a_lock_with_a_binary_value_is_named(place: Place, tmp_path: Path) -> None:
    version = max(RELEASES)
    with running(version, tmp_path / "data") as member:
        lease = member.etcdctl("lease", "grant", 600).split()[1]
        put = [release(version) / "etcdctl", f"--endpoints={member.endpoint}", "put", "/a/lock", "--lease", lease]
        subprocess.run(put, input=bytes(range(256)), env=clean(), check=True)
        member.etcdctl("snapshot", "save", tmp_path / "etcd.db")
    assert clients_in(place, tmp_path / "etcd.db").locks == ("/a/",)


def test_the_search_ends_for_a_free_page_with_the_rest_of_a_large_text(place: Place, tmp_path: Path) -> None:
    """Its line break looks like the start of a key."""
    (file := tmp_path / "etcd.db").write_bytes(b"\0" + b"\na line of a deleted value" * 50_000 + b"\0")
    assert clients_in(place, file) == SnapshotClients()


def test_a_search_that_fails_is_reported_and_ends_no_restore(place: Place, tmp_path: Path) -> None:
    assert "No such file" in clients_in(place, tmp_path / "missing").unread


@pytest.mark.parametrize(
    ("command", "is_found"),
    [
        ("/opt/patroni/bin/python3 /opt/patroni/bin/patroni", True),
        ("/usr/libexec/platform-python -s /usr/bin/patroni", True),
        ("python3 patroni.py", True),
        ("python3 /usr/bin/patronictl /etc/patroni", False),
        ("less /etc/patroni", False),
    ],
)
def test_only_patroni_itself_counts_as_its_process(place: Place, command: str, is_found: bool) -> None:
    program, *arguments = command.split()
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
    with subprocess.Popen([program, "-s", "--", *arguments], executable="bash", bufsize=0, **pipes) as process:
        process.stdin.write(b"echo\n")
        process.stdout.readline()
        assert (str(process.pid) in place.run("find_patroni").stdout.split()) == is_found
