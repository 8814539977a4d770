"""Loads SSH keys and certificates from this machine.

A stack stores only the path, and each login reads the file again: a private key must stay on its
owner's machine, and a certificate is often valid for only a few hours.
"""

import base64
import os
from collections.abc import Sequence
from contextlib import suppress
from copy import copy
from pathlib import Path

from etcd_cluster.common.decoding import read_user_text
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.openssh import short_path

CERTIFICATE = "-cert.pub"
FIDO = b"sk-"  # algorithm prefix of security keys, which can sign only through an agent
USER_CERTIFICATE = 1


def identity_keys(name: str, known: Sequence[asyncssh.SSHKeyPair]) -> list[asyncssh.SSHKeyPair]:
    """Return the key pairs for a key file or a certificate, the certified one first.

    The private key must be in `known` or next to the file. Otherwise the result is empty.
    """
    path = _public_path(name)
    certificate = _read_certificate(path)
    private_path = Path(str(path).removesuffix(CERTIFICATE).removesuffix(".pub"))
    try:
        public = certificate.key if certificate else _read_public_key(path)
    except OSError, ValueError:
        return []
    with suppress(OSError, ValueError):  # a key with a passphrase must come from the agent
        # The validation takes a large part of a second, and the key is the operator's own.
        beside = asyncssh.import_private_key(
            _content(private_path), unsafe_skip_rsa_key_validation=True
        )
        if not beside.algorithm.startswith(FIDO):
            known = [*known, *asyncssh.load_keypairs([beside])]
    key = next((key for key in known if key.public_data == public.public_data), None)
    if key is None or certificate is None:
        return [key] if key else []
    certified = copy(key)
    certified.set_certificate(certificate)
    return [certified, key]


def identity_problem(name: str | None, offered: Sequence[asyncssh.SSHKeyPair]) -> str:
    """Return why the SSH identity file `name` or an offered certificate is unusable, or ""."""
    if name:
        path = _public_path(name)
        if problem := _validity_problem(_read_certificate(path), short_path(path)):
            return problem
        is_there = os.path.isfile(path)
        # A missing private key is normal: it belongs to a colleague.
        if not is_there and (name.endswith(CERTIFICATE) or not offered):
            return (
                f"this machine has no file {name}. "
                "Load your own key or certificate with ssh-add, or correct `identity_file`"
            )
        if is_there and not identity_keys(name, offered):
            return (
                f"{name} is no SSH key or certificate, or its private key is missing or locked. "
                "Load the private key into the SSH agent, or correct `identity_file`"
            )
    for key in offered:
        with suppress(ValueError):
            line = key.algorithm + b" " + base64.b64encode(key.public_data)
            if problem := _validity_problem(asyncssh.import_certificate(line), "of your key"):
                return problem
    return ""


def _validity_problem(certificate: asyncssh.SSHCertificate | None, name: str) -> str:
    try:
        if isinstance(certificate, asyncssh.public_key.SSHOpenSSHCertificate):
            certificate.validate(USER_CERTIFICATE, None)
    except ValueError as error:
        if "expired" in str(error):
            return f"the SSH certificate {name} has expired. Get a new certificate"
        if "not yet valid" in str(error):
            return f"the SSH certificate {name} is not valid yet. Check the clocks"
    return ""


def _public_path(name: str) -> Path:
    """Return the path of the certificate next to a private key, as ssh does, or else `name`."""
    path = os.path.expanduser(name)
    return Path(path + CERTIFICATE if os.path.isfile(path + CERTIFICATE) else path)


def _read_public_key(path: Path) -> asyncssh.SSHKey:
    """Return the public key in a key file. Some formats of private keys reveal it only unlocked."""
    try:
        return asyncssh.import_public_key(_content(path))
    except OSError, ValueError:
        return asyncssh.import_public_key(_content(Path(f"{path}.pub")))


def _read_certificate(path: Path) -> asyncssh.SSHCertificate | None:
    try:
        return asyncssh.import_certificate(_content(path))
    except OSError, ValueError:
        return None


def _content(path: Path) -> bytes:
    """Return a key file in UTF-8. asyncssh rejects a string with a non-ASCII comment."""
    return read_user_text(path).encode()
