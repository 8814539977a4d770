"""Explains a failed SSH handshake: no common algorithm, or an unexpected host key."""

import re

from etcd_cluster.ssh.library import asyncssh

# asyncssh reports these details only in the message text.
MISMATCH = re.compile(r"No matching (.+) algorithm found, sent \S+ and received (\S+)")
HOST_KEY = "host key"
# By the kind of algorithm: the option of sshd, and values that Pulumi's own SSH client has too.
OPTIONS = {
    "key exchange": ("KexAlgorithms", "curve25519-sha256 (in FIPS mode: ecdh-sha2-nistp256)"),
    "encryption": ("Ciphers", "aes256-gcm@openssh.com"),
    "MAC": ("MACs", "hmac-sha2-256"),
}
EXTENSIONS = ("ext-info-", "kex-strict-")  # sshd lists them among its key exchanges


def _mismatch(error: Exception) -> tuple[str, list[str]]:
    """Return the kind of algorithm that failed to match and the host's offers, or empty values."""
    is_negotiation = isinstance(error, asyncssh.KeyExchangeFailed)
    found = MISMATCH.search(str(error)) if is_negotiation else None
    if not found:
        return "", []
    return found[1], [name for name in found[2].split(",") if not name.startswith(EXTENSIONS)]


def has_other_host_key(error: Exception) -> bool:
    """Return whether the host presented a different key, or has no key of the pinned type."""
    return isinstance(error, asyncssh.HostKeyNotVerifiable) or _mismatch(error)[0] == HOST_KEY


def algorithm_advice(error: Exception) -> str:
    """Return advice on which algorithm sshd must allow, or "" for any other kind of error."""
    kind, offered = _mismatch(error)
    if kind not in OPTIONS:
        return ""
    option, usable = OPTIONS[kind]
    return (
        f"For {kind}, the host offers {', '.join(offered)}. "
        f"Add {usable} to {option} in its sshd_config, and reload sshd"
    )
