"""Finds which clients have keys in a snapshot on a host, and which keys have leases.

etcdutl cannot list keys. A second etcd would need twice the space and a working installation, which
a restore cannot rely on. So the host searches the bytes of the file. That also finds deleted keys
until etcd reuses their pages, and it misses key names that contain the bytes 0x00 or 0x10. Which
leases to revoke is decided later, by querying the restored etcd.
"""

import base64
from collections import defaultdict
from collections.abc import Mapping

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.common.protobuf import parse_varint
from etcd_cluster.snapshot.contents import file_reader, read_leases
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.keys import printable_key
from etcd_cluster.state.restores import LONGEST_LOCK, SnapshotClients

OF_PATRONI = "initialize"  # its value is the system identifier of PostgreSQL
OF_KUBERNETES = "namespaces/kube-system"
MARKS = (
    rf"/[ -~]+/{OF_PATRONI}(?=\x10.{{5,32}}\x2a[\x12-\x14][0-9]{{18}})"
    rf"|/registry/|[ -~]*/{OF_KUBERNETES}(?=\x10)"
)
OWN_PREFIX = "/etcd-cluster/"
MOST_PREFIXES = 10


async def read_snapshot_clients(
    name: str, file: str, hosts: Hosts, seconds: float
) -> SnapshotClients:
    """Return the key prefixes that clients such as Kubernetes use in a snapshot on a host.

    If the search script fails, the result's `unread` field has the reason.
    """
    try:
        printed = await hosts.run(
            name, Script("find_keys", {"FILE": file, "MARKS": MARKS}), seconds
        )
    except ScriptError as error:
        return SnapshotClients(unread=f"{name}: {error.reason}")
    leased = _records(printed, "leased")
    leases = await read_leases(file_reader(name, file, hosts)) if leased else {}
    marks = [mark.decode() for mark in _records(printed, "marks")]
    return _snapshot_clients(marks, leased, leases)


def _records(printed: str, word: str) -> list[bytes]:
    line = printed.partition(f"{word} ")[2].partition("\n")[0]
    return base64.b64decode(line).split(b"\0")[:-1]


def _snapshot_clients(
    marks: list[str], leased: list[bytes], leases: Mapping[int, int]
) -> SnapshotClients:
    patroni = set()
    kubernetes = set()
    for mark in marks:
        if mark.endswith(OF_PATRONI):
            patroni.add(mark.removesuffix(OF_PATRONI))
        else:
            kubernetes.add(mark.removesuffix(OF_KUBERNETES))
    locks: set[str] = set()
    lasting: set[str] = set()
    for lease, prefixes in _prefixes_by_lease(leased).items():
        is_spared = any(prefix.startswith(tuple(kubernetes)) for prefix in prefixes)
        # The end of a value can look like a lease, but has no known ID.
        if lease in leases and not is_spared:
            kind = locks if leases[lease] <= LONGEST_LOCK else lasting
            kind.update(prefix for prefix in prefixes if not prefix.startswith(OWN_PREFIX))
    return SnapshotClients(
        patroni=tuple(sorted(patroni)),
        kubernetes=tuple(sorted(kubernetes)),
        locks=_first_prefixes(locks),
        lasting=_first_prefixes(lasting),
    )


def _prefixes_by_lease(records: list[bytes]) -> dict[int, set[str]]:
    """Return the etcd key prefixes attached to each lease in a snapshot, by lease ID.

    `records` come from a byte search of the file, and each pairs a lease with the key name before
    it. A pair is uncertain if a zero byte lay between the two: that byte may belong to a binary
    value, or the lease may be a remnant in a free page. Uncertain pairs are used only for a lease
    that has no certain ones.
    """
    certain: dict[int, set[str]] = defaultdict(set)
    likely: dict[int, set[str]] = defaultdict(set)
    for record in records:
        lease, name_field = parse_varint(record, 2)  # after the marker byte and the tag
        if name_field < len(record):
            _, name = parse_varint(record, name_field + 1)
            prefixes = certain if record.startswith(b"=") else likely
            prefixes[lease].add(printable_key(record[name:]))
    return likely | certain


def _first_prefixes(prefixes: set[str]) -> tuple[str, ...]:
    first = tuple(sorted(prefixes)[:MOST_PREFIXES])
    others = len(prefixes) - len(first)
    return (*first, f"and {others} more") if others else first
