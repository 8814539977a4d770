"""Finds the SSH credentials that could log in: the agent, private keys and certificates."""

import asyncio
import os
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from pydantic import SecretStr

from etcd_cluster.advice.errors import InvalidInputError, RefusalError
from etcd_cluster.common.decoding import read_user_text
from etcd_cluster.config.rules.access import HAS_PASSPHRASE, is_fido_key
from etcd_cluster.shell.arguments import quote_argument
from etcd_cluster.ssh.auth import NoKeyError, agent_keys
from etcd_cluster.ssh.identity_file import CERTIFICATE
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.openssh import Destination, short_path
from etcd_cluster.ssh.own_keys import DEFAULT_FILES


@dataclass(frozen=True)
class LoginKey:
    """A private key, a certificate, or the keys that every run finds by itself."""

    name: str  # for messages
    private_key: SecretStr | None = None  # lets `init` try this key alone. It is never stored
    identity_file: str | None = None


OWN_KEYS = LoginKey("the SSH agent and the default key files")


def candidate_keys(
    identity: str | None,
    hosts: Sequence[Destination],
    stored: Sequence[LoginKey] = (),
    further_jumps: Sequence[Destination] = (),
) -> dict[Destination, list[LoginKey]]:
    """Return the SSH keys to try for each host and jump host, in order of preference.

    Raise OperationError if there is no key for one of them.
    """
    has_agent = asyncio.run(_has_agent_keys(common_agent(hosts)))
    candidates = {}
    for hop in dict.fromkeys(hop for host in (*hosts, *further_jumps) for hop in host.hops):
        keys = [*stored, *_keys_of_ssh(hop, has_agent=has_agent)]
        if identity:
            named = _named_keys(identity, has_agent=has_agent)
            keys = named if hop in hosts else [*named, *keys]
        if not keys:
            raise _no_key_error(list(filter(os.path.isfile, hop.identity_files)))
        candidates[hop] = list(dict.fromkeys(keys))
    return candidates


def _no_key_error(files: Sequence[Path]) -> RefusalError:
    problem = "ssh has no key without a passphrase"
    if fido_file := next((file for file in files if is_fido_key(_key_text(file))), None):
        problem = f"{short_path(fido_file)} is a FIDO key, which needs an agent"
    return RefusalError(
        f"there is no SSH key: no SSH agent has one, and {problem}.\n"
        f"Name a key with --identity KEY, or load it into an agent:\n{agent_command(files)}"
    )


def common_agent(hosts: Iterable[Destination]) -> str | None:
    """Return the first IdentityAgent socket set for these hosts or their jump hosts, or None."""
    return next((hop.agent for host in hosts for hop in reversed(host.hops) if hop.agent), None)


def _keys_of_ssh(host: Destination, *, has_agent: bool) -> list[LoginKey]:
    """Return the keys and certificates that ssh would use for this host, in order.

    A later run may not know the host by this name, so a file with another name than the default
    ones is tried first, and the stack records its path.
    """
    beside = [Path(f"{file}{CERTIFICATE}") for file in host.identity_files]
    certificates = _public_files([*host.certificate_files, *beside])
    files = [key for file in host.identity_files if (key := _usable_key(file))]
    special = [key for key in files if key.identity_file not in DEFAULT_FILES]
    if not has_agent:
        return [*certificates, *special, *([OWN_KEYS] if files != special else [])]
    # An agent with many keys uses up the attempts that sshd allows.
    locked = [str(file) for file in host.identity_files if not _usable_key(file)]
    public = _public_files([Path(f"{name.removesuffix('.pub')}.pub") for name in locked])
    return [*certificates, *special, OWN_KEYS, *files, *public]


def _public_files(files: Sequence[Path]) -> list[LoginKey]:
    names = map(short_path, filter(os.path.isfile, files))
    return [LoginKey(name, identity_file=name) for name in names]


def agent_command(files: Sequence[Path]) -> str:
    """Return the shell command that loads these keys into an SSH agent."""
    start = "" if os.environ.get("SSH_AUTH_SOCK") else 'eval "$(ssh-agent)" && '
    quoted = " ".join(quote_argument(short_path(file), home="~/") for file in files)
    return f"  {start}ssh-add {quoted or 'KEY'}"


def _named_keys(typed: str, *, has_agent: bool) -> list[LoginKey]:
    file = Path(os.path.expanduser(typed.removesuffix(CERTIFICATE))).absolute()
    if file.suffix == ".pub" and os.path.isfile(file.with_suffix("")):
        file = file.with_suffix("")
    try:
        text = read_user_text(file)
    except OSError as error:
        raise InvalidInputError(
            f"the key {file} cannot be read: {error.strerror}. Correct --identity."
        ) from None
    certificates = _public_files([Path(f"{file}{CERTIFICATE}")])
    if key := _usable_key(file):
        return [*certificates, key]
    if not (HAS_PASSPHRASE.search(text) or is_fido_key(text)):
        raise InvalidInputError(f"{file} is not a private key for SSH. Correct --identity.")
    if not has_agent:
        reason = "is a FIDO key" if is_fido_key(text) else "has a passphrase"
        raise RefusalError(
            f"the key {file} {reason}, so a stack can use it only through an SSH agent.\n"
            f"Load the key, then run the command again:\n{agent_command([file])}"
        )
    return [*certificates, *_public_files([file])]


def _usable_key(file: Path) -> LoginKey | None:
    """Return the private key in `file`, or None if there is none or it needs an agent."""
    text = _key_text(file)
    try:
        asyncssh.import_private_key(text)
    except ValueError:
        return None
    name = short_path(file)
    return None if is_fido_key(text) else LoginKey(name, SecretStr(text), name)


def _key_text(file: Path) -> str:
    try:
        return read_user_text(file)
    except OSError, ValueError:
        return ""


async def _has_agent_keys(agent: str | None) -> bool:
    try:
        async with agent_keys(agent):
            return True
    except NoKeyError:
        return False
