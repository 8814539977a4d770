"""No damaged archive, snapshot or image causes a traceback."""

import asyncio
import bz2
import lzma
import struct
import zipfile
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.components.artifacts.unpacking import unpacked_content
from etcd_cluster.hypervisors.image_checks import parse_header
from etcd_cluster.project.init.software import _version_in_archive
from etcd_cluster.snapshot.contents import read_contents, read_leases
from etcd_cluster.workflows.restore.snapshot_file import SizeLimit, open_snapshot
from tests.parsers.archives import debian, gzipped, tar, zipped
from tests.parsers.databases import PAGE_SIZE, database, with_meta_hashes
from tests.parsers.mutations import assert_no_traceback

pytestmark = pytest.mark.slow

DATABASE = database()
SNAPSHOT = DATABASE[:PAGE_SIZE] + sha256(DATABASE[:PAGE_SIZE]).digest()


@pytest.fixture
def saved(tmp_path: Path) -> Callable[[bytes], Path]:
    def save(content: bytes) -> Path:
        (tmp_path / "file").write_bytes(content)
        return tmp_path / "file"

    return save


PACKINGS: dict[str, Callable[[bytes], bytes]] = {
    "gzip": gzipped,
    "xz": lzma.compress,
    "bzip2": bz2.compress,
    "tar": tar,
    "tar.gz": lambda content: gzipped(tar(content)),
    "zip": zipped,
    "zip with LZMA": lambda content: zipped(content, zipfile.ZIP_LZMA),
    "zip in tar": lambda content: tar(zipped(content)),
}


@pytest.mark.parametrize("packing", PACKINGS)
def test_a_packed_snapshot_is_intact_or_refused(saved: Callable[[bytes], Path], packing: str) -> None:
    def unpack(content: bytes) -> bool:
        snapshot = open_snapshot(saved(content), SizeLimit(1 << 20))
        snapshot.content.close()
        assert snapshot.sha256 == sha256(SNAPSHOT).hexdigest()
        return True

    assert_no_traceback(unpack, PACKINGS[packing](SNAPSHOT), OperationError, count=150)


def test_a_database_without_a_checksum(saved: Callable[[bytes], Path]) -> None:
    def check(content: bytes) -> bool:
        open_snapshot(saved(with_meta_hashes(content)), SizeLimit(), no_checksum=True).content.close()
        return True

    assert_no_traceback(check, DATABASE, OperationError, count=500)


def test_the_contents_of_a_snapshot(runner: asyncio.Runner) -> None:
    async def read_all(content: bytes) -> object:
        async def read(offset: int, length: int) -> bytes:
            return content[offset : offset + length]

        return (await read_contents(read)).accounts and await read_leases(read)

    assert_no_traceback(lambda content: runner.run(read_all(content)), DATABASE, OperationError, count=1000)


@pytest.mark.parametrize("pack", [bz2.compress, lzma.compress, debian], ids=["bzip2", "xz", "Debian"])
def test_a_release_that_is_unpacked_for_the_hosts(saved: Callable[[bytes], Path], pack: Callable) -> None:
    # The caller turns ValueError into its own error.
    assert_no_traceback(lambda content: unpacked_content(saved(content)), pack(b"restic"), ValueError, count=100)


@pytest.mark.parametrize("pack", [gzipped, lzma.compress, bytes], ids=["gzip", "xz", "plain"])
def test_the_version_in_a_release(saved: Callable[[bytes], Path], pack: Callable) -> None:
    release = pack(tar(b"binary", "etcd-v3.6.18-größe/etcdctl"))
    assert_no_traceback(lambda content: _version_in_archive(saved(content)), release, count=150)


def test_the_header_of_an_image() -> None:
    header = struct.pack(">4sIQIIQI", b"QFI\xfb", 3, 0, 0, 16, 2 << 30, 0).ljust(112, b"\1")
    assert_no_traceback(lambda content: parse_header(content, len(content)), header)
