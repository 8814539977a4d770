"""Parser for public SSH host keys."""

import base64

from etcd_cluster.common.config_model import Malformed

LENGTHS = {  # the length of the raw public key in bytes
    "ssh-ed25519": 32,
    "ecdsa-sha2-nistp256": 65,
    "ecdsa-sha2-nistp384": 97,
    "ecdsa-sha2-nistp521": 133,
}
ANY_TYPE = ("ssh-", "ecdsa-")


def parse_host_key(text: str) -> str:
    """Return an ed25519 or ECDSA SSH host key as `TYPE KEY`, or raise Malformed."""
    fields = text.split()
    if len(fields) > 1 and fields[1].startswith(ANY_TYPE):  # `ssh-keyscan` prints the address first
        del fields[0]
    kind, key, *_ = *fields, "", ""
    if kind.startswith(ANY_TYPE) and kind not in LENGTHS:
        raise Malformed(
            f"is a host key of type {kind}",
            "write the ed25519 key of the host, or its ecdsa key if it has none, as in FIPS mode: "
            "OpenSSH 8.8 and later refuse a pinned RSA key",
        )
    if kind not in LENGTHS or not _is_whole(key, kind):
        raise Malformed(
            "is not an SSH host key",
            'write the key as ssh-keyscan prints it: "ssh-ed25519 AAAA..."',
        )
    return f"{kind} {key}"


def _is_whole(key: str, kind: str) -> bool:
    """Return whether the base64 key has the right type, curve (for ECDSA) and length."""
    try:
        blob = base64.b64decode(key, validate=True)
    except ValueError:
        return False
    header = _with_length(kind)
    if kind.startswith("ecdsa-"):
        header += _with_length(kind.removeprefix("ecdsa-sha2-"))
    header += LENGTHS[kind].to_bytes(4, "big")
    return blob.startswith(header) and len(blob) == len(header) + LENGTHS[kind]


def _with_length(name: str) -> bytes:
    return len(name).to_bytes(4, "big") + name.encode()
