"""The directories of clients on the operator's machine, and which cluster they belong to."""

from collections.abc import Collection, Iterable
from contextlib import suppress
from pathlib import Path

from pydantic import Field

from etcd_cluster.operations.stack.folders import Folders
from etcd_cluster.operations.state.client_hosts.texts import (
    CA,
    CERTIFICATE,
    KEY,
    PASSWORD,
    authority_digests,
)
from etcd_cluster.operations.state.desired import Record

REMOVAL = "-client-files"  # ends the name of the command whose input is `ClientFiles`
FILES = (CA, CERTIFICATE, KEY)
ARCHIVE = "clients"  # in `.recovery`, with a date: keys that were in the way of another stack


class ClientFiles(Record):
    """Where the machines of a team may have keys of a cluster. The input of `pre-destroy`.

    It keeps the values of earlier runs, because a colleague's files can be of any age.
    """

    cluster: str  # as in Folders
    stacks: tuple[str, ...]  # every name that the stack has had
    authorities: tuple[str, ...]  # the digests of all that have signed for clients
    # The directories on the hosts of clients, in words. Their files stay.
    places: tuple[str, ...] = Field(default=(), exclude_if=lambda places: not places)


def own_places(places: Iterable[str], delivered: Collection[str] | None) -> list[str]:
    """Those on the `delivered` hosts, if these are known. Another cluster can use the others."""
    return [one for one in places if delivered is None or one.partition(": ")[0] in delivered]


def files_stay_note(places: Iterable[str], reason: str, *, is_certain: bool = True) -> str:
    """The note on the hosts of clients that this program leaves."""
    condition = (
        "If a host" if is_certain else "If they are not those of another cluster, and a host"
    )
    lines = "".join(f"\n  {place}" for place in places)
    return (
        f"the files of these clients stay on their hosts, and no client is stopped:{lines}\n"
        f"But {reason}. {condition} does not need them any more, delete them there"
    )


def trusts_any(directory: Path, authorities: Collection[str]) -> bool:
    """Whether this client trusts one of the authorities with these digests."""
    path = directory / CA
    trusted = path.read_text(errors="replace") if path.exists() else ""
    return not authority_digests(trusted).isdisjoint(authorities)


def remove_client(directory: Path) -> None:
    """Removes the files of this client. Other files stay."""
    for name in (PASSWORD, *reversed(FILES)):  # until the end, the authority shows whose they are
        (directory / name).unlink(missing_ok=True)
    if not any(directory.iterdir()):
        directory.rmdir()


def remove_own_clients(folders: Folders, authorities: Collection[str]) -> None:
    """Removes the clients of these authorities. Another stack can have the same folders by now."""
    for folder in (folders.clients, *folders.recovery.glob(f"{ARCHIVE}-*/")):
        for directory in sorted(folder.glob("*/")):
            if trusts_any(directory, authorities):
                remove_client(directory)
        remove_if_empty(folder)


def remove_if_empty(folder: Path) -> None:
    """Removes a folder below `.clients` or `.recovery`, and its parents, if they are empty."""
    with suppress(OSError):
        for directory in (folder, *folder.parents[:-2]):
            directory.rmdir()
