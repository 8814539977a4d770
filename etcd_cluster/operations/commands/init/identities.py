"""The keys with which a stack could log in. It uses the SSH agent, or one key that it stores."""

import asyncio
import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from pydantic import SecretStr

from etcd_cluster.config.rules.access import HAS_PASSPHRASE
from etcd_cluster.operations.commands.init.openssh import Destination
from etcd_cluster.operations.errors import InvalidInputError, RefusalError
from etcd_cluster.operations.ssh.auth import NoAccessError, login_keys
from etcd_cluster.operations.ssh.library import asyncssh
from etcd_cluster.operations.state.desired import SshAccess


@dataclass(frozen=True)
class LoginKey:
    """A private key, or all keys of the SSH agent."""

    name: str  # for messages
    private_key: SecretStr | None = None


AGENT = LoginKey("the SSH agent")


def candidate_keys(
    identity: str | None, hosts: Sequence[Destination], stored: Sequence[LoginKey] = ()
) -> list[LoginKey]:
    """The keys to try, in their order; OperationError if there is none.

    The agent is preferred, because then the stack stores no key.
    """
    agent = [AGENT] if asyncio.run(_has_agent_keys()) else []
    if identity:
        return [_named_key(identity, has_agent=bool(agent))]
    files = identity_files(hosts)
    keys = [key for file in files if (key := _usable_key(file))]
    # An agent with many keys uses up the attempts that sshd allows.
    prefers_files = any(host.identities_only for host in hosts)
    candidates = [*stored, *keys, *agent] if prefers_files else [*stored, *agent, *keys]
    if not candidates:
        raise RefusalError(
            "there is no SSH key: no SSH agent has one, and ssh has no key without a passphrase.\n"
            f"Name a key with --identity KEY, or load it into an agent:\n{agent_command(files)}"
        )
    return candidates


def identity_files(hosts: Sequence[Destination]) -> list[Path]:
    """The existing files of the keys that ssh tries for these hosts and their jump hosts."""
    jumps = [host.jump for host in hosts if host.jump]
    files = [file for host in [*hosts, *jumps] for file in host.identity_files]
    return list(filter(os.path.isfile, dict.fromkeys(files)))


def agent_command(files: Sequence[Path]) -> str:
    """The command that loads these keys into an SSH agent."""
    start = "" if os.environ.get("SSH_AUTH_SOCK") else 'eval "$(ssh-agent)" && '
    return f"  {start}ssh-add {' '.join(map(short_path, files)) or 'KEY'}"


def short_path(path: Path) -> str:
    """The path with ~ for the home directory."""
    home = Path.home()
    return f"~/{path.relative_to(home)}" if path.is_relative_to(home) else str(path)


def _named_key(typed: str, *, has_agent: bool) -> LoginKey:
    file = Path(os.path.expanduser(typed))
    if file.suffix == ".pub" and os.path.isfile(file.with_suffix("")):
        file = file.with_suffix("")
    try:
        text = file.read_text(errors="replace")
    except OSError as error:
        raise InvalidInputError(
            f"the key {file} cannot be read: {error.strerror}. Correct --identity."
        ) from None
    if key := _usable_key(file):
        return key
    if not HAS_PASSPHRASE.search(text):
        raise InvalidInputError(f"{file} is not a private key for SSH. Correct --identity.")
    if not has_agent:
        raise RefusalError(
            f"the key {file} has a passphrase, so a stack can use it only through an SSH agent.\n"
            f"Load the key, then run the command again:\n{agent_command([file])}"
        )
    return AGENT


def _usable_key(file: Path) -> LoginKey | None:
    """None if the file is no private key, or has a passphrase."""
    try:
        text = file.read_text()
        asyncssh.import_private_key(text)
    except (OSError, ValueError):
        return None
    return LoginKey(short_path(file), SecretStr(text))


async def _has_agent_keys() -> bool:
    try:
        async with login_keys(SshAccess(address="", user="", host_key="")):
            return True
    except NoAccessError:
        return False
