"""Reads a few fields from the stored value of a Kubernetes object. Pure.

Custom resources are JSON. Built-in objects are protobuf, whose field numbers never change:
see generated.proto in k8s.io/apimachinery and k8s.io/api.
"""

import json
import sys
from collections.abc import Iterator
from typing import NamedTuple

from etcd_cluster.common.decoding import MALFORMED
from etcd_cluster.common.protobuf import message_fields

PROTOBUF = b"k8s\0"
# Paths of field numbers, from the envelope around an object.
METADATA = (2, 1)
JOB_TIME_TO_LIVE = (2, 2, 8)
JOB_CONDITIONS = (2, 3, 1)
LEASE_SECONDS = (2, 2, 2)
# Fields of the metadata.
UID = 5
DELETION_TIMESTAMP = 9
OWNER_REFERENCES = 13
MANAGERS = (17, 1)
REFERENCE = {"apiVersion": 5, "kind": 1, "name": 3, "uid": 4}
# Protobuf wire types.


class OwnerReference(NamedTuple):
    """An entry in the `ownerReferences` of an object."""

    api_version: str
    kind: str
    name: str
    uid: str


class ObjectMetadata(NamedTuple):
    """The identity and the relations of an object."""

    uid: str = ""
    owners: tuple[OwnerReference, ...] = ()
    is_deleting: bool = False
    managers: tuple[str, ...] = ()  # the programs that have written its fields


def read_metadata(value: bytes) -> ObjectMetadata | None:
    """Parse a stored Kubernetes object's metadata; None if it is encrypted or unreadable."""
    try:
        return _from_protobuf(value) if value.startswith(PROTOBUF) else _from_json(value)
    except MALFORMED:
        return None


def is_finished_job(value: bytes) -> bool:
    """Return whether a stored Kubernetes Job is complete or has failed; False if unreadable."""
    try:
        conditions = _messages(value.removeprefix(PROTOBUF), *JOB_CONDITIONS)
        holding = {_text(one, 1) for one in conditions if _text(one, 2) == "True"}
    except ValueError:
        return False
    return bool(holding & {"Complete", "Failed"})


def number_at(value: bytes, path: tuple[int, ...]) -> int | None:
    """Return the integer at a path of protobuf field numbers in a Kubernetes object, or None."""
    try:
        [message] = _messages(value.removeprefix(PROTOBUF), *path[:-1])
        number = dict(message_fields(message)).get(path[-1])
    except ValueError:
        return None
    return number if isinstance(number, int) else None


def _from_json(value: bytes) -> ObjectMetadata:
    metadata = json.loads(value).get("metadata", {})
    owners = []
    for reference in metadata.get("ownerReferences") or ():
        texts = [str(reference[name]) for name in REFERENCE]
        "".join(texts).encode()  # fails for a lone surrogate, which no etcd key can contain
        owners.append(OwnerReference(*texts))
    managers = [entry.get("manager", "") for entry in metadata.get("managedFields") or ()]
    return ObjectMetadata(
        uid=str(metadata.get("uid", "")),
        owners=tuple(owners),
        is_deleting=bool(metadata.get("deletionTimestamp")),
        managers=tuple(map(sys.intern, managers)),
    )


def _from_protobuf(value: bytes) -> ObjectMetadata:
    metadata = b"".join(_messages(value.removeprefix(PROTOBUF), *METADATA))
    owners = []
    for reference in _messages(metadata, OWNER_REFERENCES):
        texts = [_text(reference, number) for number in REFERENCE.values()]
        owners.append(OwnerReference(*texts))
    return ObjectMetadata(
        uid=_text(metadata, UID),
        owners=tuple(owners),
        is_deleting=any(_messages(metadata, DELETION_TIMESTAMP)),
        managers=tuple(sys.intern(name.decode()) for name in _messages(metadata, *MANAGERS)),
    )


def _text(message: bytes, number: int) -> str:
    return next(_messages(message, number), b"").decode()


def _messages(message: bytes, *path: int) -> Iterator[bytes]:
    """Yield the contents of all fields at this path of field numbers."""
    if not path:
        yield message
        return
    for number, content in message_fields(message):
        if number == path[0] and isinstance(content, bytes):
            yield from _messages(content, *path[1:])
