"""Values as an API server stores them. tests/engine/helpers/shop.py has those of a real one."""

import json

ENCRYPTED = b"k8s:enc:aescbc:v1:old:x"


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + varint(number // 128)


def field(number: int, content: bytes | str | int) -> bytes:
    if isinstance(content, int):
        return varint(8 * number) + varint(content)
    data = content.encode() if isinstance(content, str) else content
    return varint(8 * number + 2) + varint(len(data)) + data


def built_in(uid: str, *owners: str, metadata: bytes = b"", rest: bytes = b"") -> bytes:
    """An owner is KIND/NAME, which is also its UID."""
    metadata += field(5, uid) + field(7, 300)
    for owner in owners:
        kind, name = owner.split("/")
        metadata += field(13, field(1, kind) + field(3, name) + field(4, owner) + field(5, "v1") + field(6, 1))
    return b"k8s\0" + field(1, field(1, "v1")) + field(2, field(1, metadata) + rest)


def custom(uid: str, *owners: str) -> bytes:
    references = []
    for owner in owners:
        kind, name = owner.split("/")
        references.append({"apiVersion": "example.org/v1", "kind": kind, "name": name, "uid": owner})
    metadata = {"uid": uid, "ownerReferences": references, "managedFields": [{"manager": "thing-operator"}]}
    return json.dumps({"apiVersion": "example.org/v1", "metadata": metadata}).encode()


def below(root: str, objects: dict[str, bytes]) -> dict[bytes, bytes]:
    return {f"{root}{key}".encode(): value for key, value in objects.items()}
