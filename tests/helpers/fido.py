"""The file that `ssh-keygen -t ed25519-sk` writes. ssh-keygen needs the device for it."""

import base64
import struct

ALGORITHM = b"sk-ssh-ed25519@openssh.com"


def strings(*parts: bytes) -> bytes:
    return b"".join(struct.pack(">I", len(part)) + part for part in parts)


def private_key() -> str:
    """In the formats of PROTOCOL.key and PROTOCOL.u2f of OpenSSH. It has only a handle of the key on the device."""
    public = strings(ALGORITHM, bytes(range(32)), b"ssh:")
    private = struct.pack(">II", 7, 7) + public + b"\1" + strings(b"handle", b"", b"comment")
    private += bytes(range(1, 1 + -len(private) % 8))
    content = b"openssh-key-v1\0" + strings(b"none", b"none", b"") + struct.pack(">I", 1) + strings(public, private)
    lines = base64.encodebytes(content).decode()
    return f"-----BEGIN OPENSSH PRIVATE KEY-----\n{lines}-----END OPENSSH PRIVATE KEY-----\n"
