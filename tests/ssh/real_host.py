"""A real member of etcd, and a directory that the scripts take for its host."""

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from etcd_cluster.etcd.settings import Settings
from tests.etcd.tls_member import Running, running
from tests.helpers.directory import Place


@contextmanager
def member_on_host(version: str, folder: Path) -> Iterator[tuple[Running, Place]]:
    """The host has the certificates and the programs of the member."""
    (folder / "member").mkdir()
    with running(version, Settings(), folder / "member") as member:
        place = Place(folder)
        shutil.copytree(member.home / "ssl", place.root / "ssl")
        (place.root / "current").mkdir()
        (place.root / "current/bin").symlink_to(member.binaries)
        yield member, place
