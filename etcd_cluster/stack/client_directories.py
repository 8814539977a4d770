"""Manages the client directories on the operator's machine, and tells which cluster owns them."""

from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from pydantic import Field

from etcd_cluster.common.record import Record
from etcd_cluster.stack.folders import Folders
from etcd_cluster.stack.recovery_files import write_files
from etcd_cluster.state.client_hosts.texts import CA, CERTIFICATE, KEY, PASSWORD, authority_digests

FILES = (CA, CERTIFICATE, KEY)
ARCHIVE = "clients"  # dated directories in `.recovery`, for keys that another stack displaced


class ClientFiles(Record):
    """Identifies a cluster's local client credentials, so that `pulumi destroy` can delete them.

    It keeps the values of earlier runs, because a colleague's files can be of any age.
    """

    cluster: str  # as in Folders
    stacks: tuple[str, ...]  # every name that the stack has had
    authorities: tuple[str, ...]  # the digests of all CAs that have signed client certificates
    # Descriptions of the directories on client hosts. Their files are not removed.
    places: tuple[str, ...] = Field(default=(), exclude_if=lambda places: not places)


def own_places(places: Iterable[str], delivered: Collection[str]) -> list[str]:
    """Return the "HOST: PATH" locations whose host is in `delivered`.

    The other locations may be in use by another cluster.
    """
    return [one for one in places if one.partition(": ")[0] in delivered]


def files_stay_note(places: Iterable[str], reason: str) -> str:
    """Return the notice that client files remain on hosts that are no longer managed."""
    lines = "".join(f"\n  - {place}" for place in places)
    return (
        f"the files of these clients stay on their hosts, and no client is stopped:{lines}\n"
        f"But {reason}. If a host does not need them any more, delete them there"
    )


def trusts_any(directory: Path, authorities: Collection[str]) -> bool:
    """Return whether the client in `directory` trusts any of the CAs with these digests."""
    path = directory / CA
    trusted = path.read_text(errors="replace") if path.exists() else ""
    return not authority_digests(trusted).isdisjoint(authorities)


def foreign_directories(folder: Path, authorities: Collection[str]) -> list[Path]:
    """Return the client directories that have a private key but trust none of these CAs."""
    directories = sorted(key.parent for key in folder.glob(f"*/{KEY}"))
    return [directory for directory in directories if not trusts_any(directory, authorities)]


def write_clients(folder: Path, clients: Mapping[str, Mapping[str, str]]) -> None:
    """Write each client's files, and delete those of all other clients. Keep unrelated files."""
    in_use = {(folder / name).resolve() for name in clients}  # a former name can be a link
    for directory in folder.glob("*/"):
        if directory.resolve() not in in_use:
            remove_client(directory)
    for name, files in clients.items():
        write_files(folder / name, files)
        if PASSWORD not in files:
            (folder / name / PASSWORD).unlink(missing_ok=True)


def remove_client(directory: Path) -> None:
    """Remove the client's files, and its directory if that leaves it empty. A link stays."""
    for name in (PASSWORD, *reversed(FILES)):  # the CA goes last: it identifies the owner
        (directory / name).unlink(missing_ok=True)
    if not directory.is_symlink() and not any(directory.iterdir()):
        directory.rmdir()


def remove_own_clients(folders: Folders, authorities: Collection[str]) -> None:
    """Remove the local files of clients that trust these CAs, sparing other stacks' clients."""
    for folder in (folders.clients, *folders.recovery.glob(f"{ARCHIVE}-*/")):
        for directory in sorted(folder.glob("*/")):
            if trusts_any(directory, authorities):
                remove_client(directory)
        remove_if_empty(folder)


def remove_if_empty(folder: Path) -> None:
    """Remove a directory below `.clients` or `.recovery`, and its parents, if they are empty."""
    with suppress(OSError):
        for directory in (folder, *folder.parents[:-2]):
            directory.rmdir()
