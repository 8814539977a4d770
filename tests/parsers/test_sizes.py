"""Input that is small, but would need much memory or time, is refused with the name of its file and the limit."""

import lzma
import struct
import tarfile
import zipfile
import zlib
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.decoding import read_user_text
from etcd_cluster.components.artifacts.unpacking import unpacked_content
from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from etcd_cluster.workflows.restore.snapshot_file import SizeLimit, open_snapshot
from tests.config.fixtures import FakeFiles, base
from tests.parsers.archives import zipped
from tests.parsers.databases import database

GIB = 1 << 30


def xz_with_a_dictionary_of_4_gib(file: Path) -> None:
    packed = bytearray(lzma.compress(b"etcd"))
    packed[16] = 40  # the only property of the filter, in the header of the first block
    packed[20:24] = struct.pack("<I", zlib.crc32(packed[12:20]))
    file.write_bytes(packed)


def tar_with_a_header_of_4_gib(file: Path) -> None:
    header = tarfile.TarInfo("pax")
    header.type, header.size = tarfile.XHDTYPE, 4 * GIB
    with file.open("wb") as sparse:
        sparse.write(header.tobuf(tarfile.USTAR_FORMAT))
        sparse.truncate(5 * GIB)


def zip_with_bzip2(file: Path) -> None:
    file.write_bytes(zipped(bytes(20 << 20), zipfile.ZIP_BZIP2))


def sparse(start: bytes):
    def write(file: Path) -> None:
        with file.open("wb") as opened:
            opened.write(start)
            opened.truncate(50 * GIB + 32)

    return write


@pytest.mark.slow
@pytest.mark.parametrize(
    ("write", "problem"),
    [
        (xz_with_a_dictionary_of_4_gib, "more than 512 MiB of memory"),
        (tar_with_a_header_of_4_gib, "more than 512 MiB of memory"),
        (zip_with_bzip2, "has no snapshot"),
        (sparse(b""), "is not a snapshot of etcd"),
        (sparse(database()), "is larger than 8"),
    ],
)
def test_a_snapshot(tmp_path: Path, write, problem: str) -> None:
    write(tmp_path / "file")
    with pytest.raises(OperationError, match=f"{tmp_path}/file.* {problem}"):
        open_snapshot(tmp_path / "file", SizeLimit(8 * GIB))


def test_the_archive_of_a_release(tmp_path: Path) -> None:
    xz_with_a_dictionary_of_4_gib(tmp_path / "file")
    with pytest.raises(ValueError, match="more than 512 MiB of memory"):
        unpacked_content(tmp_path / "file")


def test_a_text_file_without_an_end() -> None:
    with pytest.raises(OSError, match="larger than 64 MiB: '/dev/zero'"):
        read_user_text(Path("/dev/zero"))


@pytest.mark.parametrize("wrap", [lambda inner: {"a": inner}, lambda inner: [inner]], ids=["mappings", "lists"])
def test_a_deeply_nested_value(wrap) -> None:
    value: object = 1
    for _ in range(5000):
        value = wrap(value)
    with pytest.raises(InvalidConfigError, match=r"(?s)settings.* too many levels.*at most 20") as refused:
        parse(base() | {"settings": {"extra": value}}, files=FakeFiles())
    assert len(str(refused.value)) < 500


def test_more_passwords_than_a_run_can_try() -> None:
    clients = {f"app{one}": {"gateway": True} for one in range(101)}
    with pytest.raises(InvalidConfigError, match=r"(?s)101 clients with `gateway: true`.*at most 100"):
        parse(base() | {"clients": clients}, files=FakeFiles())
