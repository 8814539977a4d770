"""Validation rules for ports, certificates and the SSH private key."""

import base64
import re
from collections import Counter
from collections.abc import Iterator

from pydantic import SecretStr

from etcd_cluster.common.quantities import format_duration
from etcd_cluster.config.certificates import Lifetime
from etcd_cluster.config.errors import HIDDEN, Violation, format_value
from etcd_cluster.config.namespace import set_secret_command
from etcd_cluster.config.partial import Draft, has_valid

KEY_HEADER = "-----BEGIN"
# With a passphrase, a PEM key contains ENCRYPTED. OpenSSH's own format begins with "openssh-key-v1"
# and the name of the cipher, which is "none" without a passphrase.
HAS_PASSPHRASE = re.compile("ENCRYPTED|b3BlbnNzaC1rZXktdjEA(?!AAAABG5vbmU)")
WITHOUT_LAST_LINE = re.compile(r"\s*-----BEGIN [A-Z ]*PRIVATE KEY-----(?!.*\n-----END )", re.DOTALL)
PUBLIC_KEY = re.compile(r"\s*(\S+ AAAA|-+ ?BEGIN [A-Z2 ]*(PUBLIC KEY|CERTIFICATE))")
FIDO_ALGORITHM = re.compile(rb"sk-(ssh-ed25519|ecdsa-sha2-nistp256)@openssh\.com")


def is_fido_key(text: str) -> bool:
    """Return whether this is a FIDO key, whose file holds only a handle for a security key."""
    body = text.partition(f"{KEY_HEADER} OPENSSH PRIVATE KEY-----")[2].partition("-----")[0]
    try:
        return bool(FIDO_ALGORITHM.search(base64.b64decode(body)))
    except ValueError:
        return False


def check_distinct_ports(draft: Draft) -> Iterator[Violation]:
    """Check that the client, peer and metrics ports differ."""
    if draft.ports is None:
        return
    port_names: dict[int, str] = {}
    for name, port in draft.ports:
        if port in port_names:
            yield Violation(
                key=f"ports.{name}",
                value=format_value(port),
                problem=f"is also the {port_names[port]} port",
                fix="choose another port",
            )
        port_names.setdefault(port, name)


def check_renewal_windows(draft: Draft) -> Iterator[Violation]:
    """Check that each certificate lifetime has a `renew` period shorter than its `validity`."""
    if draft.certificates is None:
        return
    certificates = draft.certificates
    if has_valid(certificates, "leaf", "authority"):
        certificates = certificates.with_leaf_validity()
    for name, lifetime in certificates:
        if isinstance(lifetime, Lifetime) and lifetime.renew >= lifetime.validity:
            validity = format_duration(lifetime.validity)
            yield Violation(
                key=f"certificates.{name}.renew",
                value=format_duration(lifetime.renew),
                problem=f"must be less than the validity, {validity}: "
                "otherwise renewal is always due",
                fix="write a shorter time, for example a sixth of the validity",
            )


def check_leaves_within_authority(draft: Draft) -> Iterator[Violation]:
    """Check that the validity of member and client certificates does not exceed the CA's."""
    if not has_valid(draft.certificates, "leaf", "authority"):
        return
    leaf = draft.certificates.with_leaf_validity().leaf
    authority = draft.certificates.authority
    if leaf.validity <= authority.validity:
        return
    problem = f"is longer than the validity of the CA, {format_duration(authority.validity)}"
    fix = "write a shorter time, or increase certificates.authority.validity"
    value = format_duration(leaf.validity)
    yield Violation(key="certificates.leaf.validity", value=value, problem=problem, fix=fix)


def check_distinct_clients(draft: Draft) -> Iterator[Violation]:
    """Check that no client is listed twice in `certificates.clients`."""
    if not has_valid(draft.certificates, "clients"):
        return
    for name, times in Counter(draft.certificates.clients).items():
        if times > 1:
            yield Violation(
                key="certificates.clients",
                value=format_value(name),
                problem=f"is in the list {times} times",
                fix="write each client once",
            )


def check_private_key(draft: Draft) -> Iterator[Violation]:
    """Check that `ssh.private_key`, if set, is a secret, is valid and has no passphrase."""
    if not has_valid(draft.ssh, "private_key") or draft.ssh.private_key is None:
        return
    set_secret = f"{set_secret_command('ssh', 'private_key')} < KEYFILE"
    if "ssh" not in draft.secrets:
        yield Violation(
            key="ssh.private_key",
            value=HIDDEN,
            problem="is not a secret: everyone who can read the stack's file can read the key",
            fix="create a new SSH key, and set it as a secret",
            commands=(set_secret,),
        )
    use_agent = "load the key into the SSH agent with `ssh-add` and remove ssh.private_key, or "
    yield from check_usable_key("ssh.private_key", draft.ssh.private_key, set_secret, use_agent)


def check_usable_key(
    key: str, secret: SecretStr, set_secret: str, other_fix: str = ""
) -> Iterator[Violation]:
    """Check that `secret` is an SSH private key that has no passphrase and is not a FIDO key.

    `key` is the secret's configuration key, and `set_secret` is the command that sets it.
    `other_fix` is text to put before the advice for a FIDO key or a key with a passphrase.
    """
    text = secret.get_secret_value()
    commands: tuple[str, ...] = ()
    if PUBLIC_KEY.match(text):
        problem = "is a public key or a certificate"
        fix = "set the private key, whose file usually has the same name without .pub"
        commands = (set_secret,)
    elif text.startswith("PuTTY-User-Key-File"):
        problem = "is a key in PuTTY's format"
        fix = "export it with PuTTYgen as an OpenSSH key, and set that file"
        commands = (set_secret,)
    elif not text.lstrip().startswith(KEY_HEADER):
        problem = "is not a private key in OpenSSH format"
        fix = "set the content of the key file, not its name"
        commands = (set_secret,)
    elif is_fido_key(text):
        problem = "is a FIDO key, which this program can use only through an SSH agent"
        fix = f"{other_fix}set a key of another type"
    elif HAS_PASSPHRASE.search(text):
        problem = "has a passphrase, and this program never asks for one"
        fix = f"{other_fix}set a copy of the key without a passphrase"
    elif WITHOUT_LAST_LINE.match(text):
        problem = "is not a complete private key: its line breaks or its last line are missing"
        fix = "set the content of the key file"
        commands = (set_secret,)
    else:
        return
    yield Violation(key=key, value=HIDDEN, problem=problem, fix=fix, commands=commands)


RULES = (
    check_distinct_ports,
    check_renewal_windows,
    check_leaves_within_authority,
    check_distinct_clients,
    check_private_key,
)
