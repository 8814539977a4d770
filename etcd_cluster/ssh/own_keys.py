"""Finds the operator's own SSH keys for a host, as ssh would. They never enter a stack."""

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.decoding import read_user_text
from etcd_cluster.ssh.openssh import Destination, resolve_hop, short_path

DEFAULT_FILES = ("~/.ssh/id_rsa", "~/.ssh/id_ecdsa", "~/.ssh/id_ed25519")
HOST_NAME = r"(?im)^\s*HostName[\s=]+\"?{}\"?\s*$"


@dataclass(frozen=True, kw_only=True)
class OwnKeys:
    """Where the operator's keys for one host are."""

    files: tuple[str, ...]  # private keys, then certificates
    preferred: tuple[str, ...]  # those to offer before the other keys of the agent
    agent: str | None


def find_own_keys(address: str, name: str) -> OwnKeys:
    """Return what ~/.ssh/config sets for the host's address, its aliases and `name`, if any.

    The default key files are always included, so a machine without ssh can log in too.
    """
    hosts: list[Destination] = []
    for alias in dict.fromkeys(filter(None, [*_aliases(address), name, address])):
        with suppress(OperationError):
            hosts.append(resolve_hop(alias)[0])
    keys = [short_path(file) for host in hosts for file in host.identity_files]
    certificates = [short_path(file) for host in hosts for file in host.certificate_files]
    only = [file for host in hosts if host.identities_only for file in host.identity_files]
    return OwnKeys(
        files=tuple(dict.fromkeys([*keys, *DEFAULT_FILES, *certificates])),
        preferred=tuple(map(short_path, only)),
        agent=next((host.agent for host in hosts if host.agent), None),
    )


def _aliases(address: str) -> Iterator[str]:
    """Yield an alias for each `Host` entry in ~/.ssh/config that has this `HostName`."""
    with suppress(OSError, ValueError):
        config = read_user_text(Path.home() / ".ssh/config")
        for entry in re.split(r"(?im)^\s*Host[\s=]+", config)[1:]:
            if re.search(HOST_NAME.format(re.escape(address)), entry):
                yield entry.split()[0]
