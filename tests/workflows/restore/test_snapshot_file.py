"""Files that people name after --from: packed snapshots, and copies of member/snap/db."""

import bz2
import gzip
import io
import lzma
import os
import struct
import subprocess
import tarfile
import tempfile
import zipfile
from collections.abc import Callable
from dataclasses import dataclass
from hashlib import sha256, shake_256
from pathlib import Path

import pytest

from etcd_cluster.advice.actions import Again, FreeSpace
from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.workflows.restore.snapshot_file import SizeLimit, open_snapshot
from tests.etcd.cases import RELEASES
from tests.etcd.releases import release
from tests.ssh.real_member import PEER_URL, running

PAGE_SIZE = 4096
# The start of a database is enough for a file that has a checksum.
PAGES = (bytes(16) + bytes.fromhex("edda0ced") + shake_256().digest(PAGE_SIZE))[:PAGE_SIZE]
SNAPSHOT = PAGES + sha256(PAGES).digest()


def tar(**files: bytes) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(f"../backup/{name}")
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return packed.getvalue()


def zipped(**files: bytes) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.mkdir("backup")
        for name, content in files.items():
            archive.writestr(f"backup/{name}", content)
    return packed.getvalue()


def zstd(content: bytes, command: str = "zstd") -> bytes:
    return subprocess.run(command.split(), input=content, capture_output=True, check=True).stdout


PACKINGS = [
    pytest.param(gzip.compress, id="gzip"),
    pytest.param(lzma.compress, id="xz"),
    pytest.param(bz2.compress, id="bzip2"),
    pytest.param(zstd, id="zstd", marks=pytest.mark.engine),  # the lab installs the program
    pytest.param(lambda snapshot: zstd(snapshot, "pzstd"), id="pzstd", marks=pytest.mark.engine),
    pytest.param(lambda snapshot: zstd(snapshot, "zstd --long=30"), id="zstd --long", marks=pytest.mark.engine),
    pytest.param(lambda snapshot: zipped(state=b"{}", snapshot=snapshot), id="zip"),
    pytest.param(lambda snapshot: tar(snapshot=snapshot, certificates=gzip.compress(b"keys")), id="tar"),
    pytest.param(lambda snapshot: gzip.compress(tar(snapshot=lzma.compress(snapshot))), id="xz in tar.gz"),
]


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The working directory, which also gets the temporary files."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))


def read(content: bytes, room: SizeLimit | None = None, *, no_checksum: bool = False) -> bytes:
    """What the hosts get for a file with this content."""
    Path("x.db").write_bytes(content)
    found = open_snapshot(Path("x.db"), room or SizeLimit(), no_checksum=no_checksum)
    with found.content as file:
        assert [path.name for path in Path().iterdir()] == ["x.db"], "a temporary file has no name"
        assert Path("x.db").read_bytes() == content
        sent = os.pread(file.fileno(), 1 << 30, 0)
    assert found.sha256 == sha256(sent).hexdigest()
    return sent


@pytest.mark.parametrize("pack", PACKINGS)
def test_a_packed_snapshot_is_unpacked_whatever_its_name_is(pack: Callable[[bytes], bytes]) -> None:
    assert read(pack(SNAPSHOT)) == SNAPSHOT


@pytest.mark.parametrize("pack", PACKINGS)
def test_a_packed_file_that_was_cut_is_refused(pack: Callable[[bytes], bytes]) -> None:
    with pytest.raises(InvalidInputError, match="damaged or its end is missing"):
        read(pack(SNAPSHOT)[:2000], no_checksum=True)


@pytest.mark.parametrize("pack", PACKINGS)
def test_a_snapshot_that_was_damaged_before_it_was_packed_is_refused(pack: Callable[[bytes], bytes]) -> None:
    with pytest.raises(InvalidInputError, match="its checksum is wrong"):
        read(pack(SNAPSHOT[:-1] + b"x"), no_checksum=True)


@pytest.mark.parametrize("pack", PACKINGS)
def test_unpacking_stops_at_the_free_space_of_the_hosts(pack: Callable[[bytes], bytes]) -> None:
    with pytest.raises(RefusalError, match="is larger than 1 MiB, and the host of m2") as error:
        read(pack(PAGES + bytes(3 << 20)), SizeLimit(1 << 20, "m2"))
    assert error.value.fix[0].actions[0] == FreeSpace(member="m2", path="/opt/etcd/data")


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        pytest.param(tar(a=SNAPSHOT, b=SNAPSHOT), "2 files that can be the snapshot, such as '../backup/a'", id="two"),
        pytest.param(tar(a=SNAPSHOT, b=gzip.compress(SNAPSHOT)[:20]), "2 files that can be", id="a damaged second"),
        pytest.param(tar(a=SNAPSHOT) + tar(b=SNAPSHOT), "more data after the end", id="two archives"),
        pytest.param(
            zipped(a=SNAPSHOT).replace(b"\x14\0\0\0\x08", b"\x14\0\0\0\x09"), "a zip compression method", id="deflate64"
        ),
        pytest.param(zipped(state=b"{}"), "it has no snapshot of etcd", id="none"),
        pytest.param(b"age-encryption.org/v1\n", "If it is encrypted, or packed with a tool other than", id="age"),
    ],
)
def test_what_cannot_be_unpacked_is_left_to_the_user(content: bytes, reason: str) -> None:
    with pytest.raises(InvalidInputError, match=f"{reason}.*(\nU|, u)npack the file yourself"):
        read(content)


@pytest.mark.parametrize("pack", PACKINGS)
def test_a_packed_snapshot_beside_a_plain_one_is_not_overlooked(pack: Callable[[bytes], bytes]) -> None:
    with pytest.raises(InvalidInputError, match=r"2 files that can be the snapshot, .*january.*december"):
        read(tar(january=SNAPSHOT, december=pack(SNAPSHOT)))


@pytest.mark.parametrize("pack", PACKINGS)
def test_other_packed_files_are_left_out_and_named(pack: Callable[[bytes], bytes], capsys) -> None:
    assert read(tar(snapshot=gzip.compress(SNAPSHOT), logs=pack(b"line\n" * 100_000))) == SNAPSHOT
    choice = "taking '../backup/snapshot' from the archive. No snapshot was recognized in '../backup/logs'"
    assert choice in capsys.readouterr().err


def test_a_damaged_header_does_not_hide_the_second_snapshot_of_a_tar() -> None:
    whole = tar(january=SNAPSHOT, december=SNAPSHOT)
    for damaged in (whole.replace(b"december", b"decemder"), whole[: whole.index(b"../backup/december")]):
        with pytest.raises(InvalidInputError, match="damaged or its end is missing"):
            read(damaged)


@pytest.mark.parametrize("pack", PACKINGS)
def test_what_is_no_snapshot_is_refused_by_its_first_bytes(pack: Callable[[bytes], bytes]) -> None:
    with pytest.raises(InvalidInputError, match="has no snapshot of etcd"):
        read(pack(bytes(3 << 20)), SizeLimit(1 << 20))


def test_a_temporary_file_that_cannot_be_written_is_not_called_a_damage(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tempfile, "TemporaryFile", lambda **_: Path("/dev/full").open("r+b", buffering=0))  # noqa: SIM115
    with pytest.raises(OperationError, match=r"No space left on device\.\nSet TMPDIR"):
        read(gzip.compress(SNAPSHOT))


@dataclass(frozen=True)
class Copied:
    """The database of a real member, with a tree of several pages and a value that fills several."""

    version: str
    content: bytes

    @property
    def used(self) -> int:
        """Bytes, as the later one of its two heads has them."""
        heads = [struct.unpack_from("<QQ", self.content, page * PAGE_SIZE + 56) for page in (0, 1)]
        return PAGE_SIZE * max(heads, key=lambda head: head[1])[0]


@pytest.fixture(scope="module", params=RELEASES)
def copied(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Copied:
    data = tmp_path_factory.mktemp("copied") / "data"
    with running(request.param, data) as member:
        for number in range(12):
            member.etcdctl("put", f"key{number}", "v" * 1000 * (number + 1))
        member.etcdctl("put", "last", "value")
    return Copied(request.param, (data / "member/snap/db").read_bytes())


@pytest.mark.engine
def test_a_copied_database_is_restored_only_with_the_option_that_the_refusal_names(copied: Copied) -> None:
    with pytest.raises(RefusalError, match="without a checksum") as error:
        read(copied.content)
    assert error.value.fix[-1].actions == (Again(add=("--no-checksum",)),)
    assert error.value.fix[-1].loses_data

    sent = read(gzip.compress(tar(db=copied.content, wal=b"log")), no_checksum=True)
    Path("sent.db").write_bytes(sent)
    member = ["--name=m1", f"--initial-cluster=m1={PEER_URL}", f"--initial-advertise-peer-urls={PEER_URL}"]
    restore = [release(copied.version) / "etcdutl", "snapshot", "restore", "sent.db", "--data-dir=data", *member]
    subprocess.run(restore, check=True, capture_output=True)
    with running(copied.version, Path("data").resolve()) as restored:
        assert restored.etcdctl("get", "last", "--print-value-only") == "value\n"


@pytest.mark.engine
@pytest.mark.parametrize("no_checksum", [False, True])
def test_a_copied_database_that_was_cut_stays_refused(copied: Copied, no_checksum: bool) -> None:
    for length in (100, PAGE_SIZE, 3 * PAGE_SIZE + 32, copied.used - PAGE_SIZE, copied.used - 1):
        with pytest.raises(InvalidInputError, match="is not a complete snapshot") as error:
            read(copied.content[:length], no_checksum=no_checksum)
        assert "--no-checksum" not in str(error.value)


@pytest.mark.engine
def test_an_overwritten_page_is_found_wherever_the_database_uses_it(copied: Copied) -> None:
    """Free pages are left out: etcd does not read them."""
    whole = read(copied.content, no_checksum=True)[:-32]
    starts = [start for start in range(0, len(whole), PAGE_SIZE) if whole[start : start + 8] != b"v" * 8]
    Path("whole").mkdir()
    refused = 0
    for start in starts:
        damaged = whole[:start] + bytes(PAGE_SIZE) + whole[start + PAGE_SIZE :]
        Path("whole/x.db").write_bytes(damaged)
        try:
            open_snapshot(Path("whole/x.db"), SizeLimit(), no_checksum=True).content.close()
        except InvalidInputError:
            refused += 1
        else:
            status = [release(copied.version) / "etcdutl", "snapshot", "status", "whole/x.db"]
            assert subprocess.run(status, capture_output=True).returncode == 0, f"page {start // PAGE_SIZE}"
    assert refused > len(["head", "head", "top", "keys"])


@pytest.mark.engine
def test_keys_in_a_wrong_order_are_found(copied: Copied) -> None:
    """A copy of a running member can have a page of a later transaction."""
    fifth, later = ((revision).to_bytes(8, "big") + b"_" + bytes(8) for revision in (5, 500))
    with pytest.raises(InvalidInputError, match=r"its page \d+ is damaged"):
        read(copied.content.replace(fifth, later), no_checksum=True)


def test_unpacking_stops_at_the_general_limit_without_blaming_a_host() -> None:
    with pytest.raises(RefusalError, match=r"is larger than 1 MiB\.") as error:
        read(gzip.compress(PAGES + bytes(3 << 20)), SizeLimit(1 << 20))
    assert not [action for option in error.value.fix for action in option.actions if isinstance(action, FreeSpace)]
