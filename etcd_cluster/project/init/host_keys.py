"""Decides which host keys to trust: those in known_hosts, and those that the user accepts."""

import base64
import hashlib
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from etcd_cluster.advice.errors import InvalidInputError, RefusalError, StoppedError
from etcd_cluster.common.text_layout import numbered_steps, with_commands
from etcd_cluster.config.host_keys import LENGTHS
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.project.init.terminal import NOT_WRITTEN, ask, tell
from etcd_cluster.ssh.openssh import Destination, KnownKey

FINGERPRINT_COMMAND = "ssh-keygen -lf /etc/ssh/ssh_host_{}_key.pub"


@dataclass(frozen=True, kw_only=True)
class PresentedKey:
    """The key that a host presented, and the known_hosts entries for that host."""

    key: str
    known_as: str
    known: Sequence[KnownKey]
    rsa_key: str = ""  # the host's RSA key, read only if known_hosts has no other type
    is_certified: bool = False  # signed by a CA in known_hosts

    @property
    def is_known(self) -> bool:
        """Whether known_hosts lists this key or the CA that signed it."""
        return self.is_certified or any(entry.key == self.key for entry in self.known)

    @property
    def contradiction(self) -> KnownKey | None:
        """The known_hosts entry that revokes this key or conflicts with it, if any."""
        keys = (self.key, self.rsa_key)
        for entry in self.known:
            if entry.is_revoked and entry.key in keys:
                return entry
        trusted = [entry for entry in self.known if not entry.is_revoked]
        if self.is_certified or any(entry.key in keys for entry in trusted):
            return None
        return next(iter(trusted), None)


def key_type(key: str) -> str:
    """Return the type of an OpenSSH public key, such as "ssh-ed25519"."""
    return key.partition(" ")[0]


def wanted_types(known: Sequence[KnownKey]) -> list[str]:
    """Return the supported SSH host key types. As in ssh, those in known_hosts come first."""
    known_types = {key_type(entry.key) for entry in known if not entry.is_revoked}
    return sorted(LENGTHS, key=lambda kind: kind not in known_types)


def fingerprint(key: str) -> str:
    """Return the key's SHA-256 fingerprint, as ssh prints it."""
    digest = hashlib.sha256(base64.b64decode(key.split()[1])).digest()
    return f"SHA256:{base64.b64encode(digest).decode().rstrip('=')}"


def refuse_contradictions(presented: Mapping[Destination, PresentedKey]) -> None:
    """Raise RefusalError if a host key is revoked in known_hosts or conflicts with an entry."""
    for host, shown in presented.items():
        entry = shown.contradiction
        if entry is None:
            continue
        if entry.is_revoked:
            raise RefusalError(
                f"the host key of {host.typed} is revoked in {entry.file}.\n"
                "Give the host a new key, then run the command again."
            )
        forget = shlex.join(["ssh-keygen", "-R", shown.known_as, "-f", str(entry.file)])
        steps = [
            with_commands("on the console of the host, run", _fingerprint_command(shown.key)),
            with_commands(
                f"if it prints {fingerprint(shown.key)}, remove the previous key on this machine",
                forget,
            ),
            "run the command again",
        ]
        raise RefusalError(
            f"{host.typed} has another host key than {entry.file} lists for it.\n"
            "Either the host was reinstalled, or another machine answers in its place, "
            "which may be an attack.\n" + numbered_steps("To check the key", steps)
        )


def refuse_same_keys(keys: Sequence[tuple[str, str]]) -> None:
    """Raise InvalidInputError if two of the (host name, host key) pairs have the same key."""
    first_with_key: dict[str, str] = {}
    for name, key in keys:
        if key in first_with_key:
            raise InvalidInputError(
                f"{first_with_key[key]} and {name} are the same host: they have the same host key."
                "\nName each host once. If one machine is a copy of the other, give it its own "
                "keys. On the copy, run as root:\n  rm /etc/ssh/ssh_host_* && ssh-keygen -A\n"
                "Then restart sshd."
            )
        first_with_key[key] = name


def confirm_unknown_keys(presented: Mapping[Destination, PresentedKey], *, yes: bool) -> None:
    """Have the user (or `yes`) accept host keys not in known_hosts, or raise OperationError."""
    unknown = {host.typed: shown.key for host, shown in presented.items() if not shown.is_known}
    if not unknown:
        return
    width = max(map(len, unknown))
    rows = "\n".join(f"  {name:{width}}  {fingerprint(key)}" for name, key in unknown.items())
    listing = f"known_hosts does not have these host keys:\n{rows}"
    if yes:
        tell(f"{listing}\nThey are trusted because of --yes.")
        return
    commands = sorted({_fingerprint_command(key) for key in unknown.values()})
    compare = with_commands(
        "Compare each with the output of this command on its host", *commands
    ).rstrip()
    if not is_terminal():
        raise RefusalError(f"{listing}\n{compare}\nThen run the command again with --yes.")
    tell(f"{listing}\n{compare}")
    if ask("Trust these keys? [yes/no]").lower() not in ("y", "yes"):
        raise StoppedError(f"the host keys are not trusted, so {NOT_WRITTEN}")


def _fingerprint_command(key: str) -> str:
    return FINGERPRINT_COMMAND.format("ecdsa" if key.startswith("ecdsa") else "ed25519")
