"""The script that installs a release on a host, run here in a temporary directory."""

import hashlib
import subprocess
import tarfile
from pathlib import Path

import pytest

from etcd_cluster.components.artifacts.artifacts import (
    ArtifactError,
    Upload,
    file_sha256,
    pack_directory,
    unpack_for_hosts,
)
from etcd_cluster.components.remote.commands import script_text
from tests.helpers.minimal_host import path_without
from tests.helpers.needs import require_programs

BINARIES = ("etcd", "etcdctl", "etcdutl")


def sums(directory: Path) -> dict[str, str]:
    return {name: hashlib.sha256((directory / name).read_bytes()).hexdigest() for name in BINARIES}


@pytest.fixture
def built(tmp_path: Path) -> Path:
    """A directory with the programs of a release."""
    directory = tmp_path / "built"
    directory.mkdir()
    for name in BINARIES:
        (directory / name).write_text(f"#!/bin/sh\necho {name} Version: 3.6.16\n")
        (directory / name).chmod(0o755)
    return directory


@pytest.fixture
def store(tmp_path: Path) -> Path:
    """The directory of a release on the host, which does not exist yet."""
    (tmp_path / "releases").mkdir()
    return tmp_path / "releases" / "3.6.16-abc"


def install(store: Path, source: Path, sha256: str = "", checksums: str = "") -> subprocess.CompletedProcess[str]:
    given = [str(store), str(source), sha256, "3.6.16"]
    return run(given, url="", sums=checksums.rstrip("\n"))


def run(given: list[str], *, url: str, sums: str = "", path: str = "/usr/bin:/bin") -> subprocess.CompletedProcess[str]:
    argv = ["bash", "-c", script_text("release.sh", BINARY_SUMS=sums), "etcd-cluster", *given]
    return subprocess.run(argv, input=f"{url}\n", capture_output=True, text=True, env={"PATH": path})


def lines(checksums: dict[str, str]) -> str:
    return "".join(f"{sha256}  {name}\n" for name, sha256 in checksums.items())


def test_a_directory_is_installed_unchanged_and_the_upload_is_deleted(tmp_path: Path, built: Path, store: Path) -> None:
    upload = pack_directory(built, sums(built), tmp_path / "upload")
    done = install(store, upload, checksums=lines(sums(built)))
    assert done.returncode == 0, done.stderr
    assert sorted(path.name for path in store.iterdir()) == [".sums", *BINARIES]
    assert sums(store) == sums(built)
    assert not upload.exists()
    assert [path.name for path in store.parent.iterdir()] == [store.name]


def test_an_installed_release_is_not_changed(tmp_path: Path, built: Path, store: Path) -> None:
    install(store, pack_directory(built, sums(built), tmp_path / "upload"), checksums=lines(sums(built)))
    before = {path: path.stat().st_ino for path in store.iterdir()}
    assert install(store, tmp_path / "gone", checksums=lines(sums(built))).returncode == 0
    assert {path: path.stat().st_ino for path in store.iterdir()} == before


@pytest.mark.parametrize("lost", ["etcdctl", ".sums"])
def test_a_release_gets_a_lost_file_again_and_keeps_the_others(
    tmp_path: Path, built: Path, store: Path, lost: str
) -> None:
    install(store, pack_directory(built, sums(built), tmp_path / "upload"), checksums=lines(sums(built)))
    running = (store / "etcd").stat().st_ino
    (store / lost).unlink()
    done = install(store, pack_directory(built, sums(built), tmp_path / "again"), checksums=lines(sums(built)))
    assert done.returncode == 0, done.stderr
    assert (sums(store), (store / ".sums").read_text()) == (sums(built), lines(sums(built)))
    assert (store / "etcd").stat().st_ino == running
    assert [path.name for path in store.parent.iterdir()] == [store.name]


def test_an_incomplete_upload_is_not_installed(tmp_path: Path, built: Path, store: Path) -> None:
    upload = pack_directory(built, sums(built), tmp_path / "upload")
    upload.write_bytes(upload.read_bytes()[:-40])
    done = install(store, upload, checksums=lines(sums(built)))
    assert done.returncode != 0
    assert "nothing was changed" in done.stderr
    assert list(store.parent.iterdir()) == []


def test_programs_with_other_checksums_are_not_installed(tmp_path: Path, built: Path, store: Path) -> None:
    upload = pack_directory(built, sums(built), tmp_path / "upload")
    done = install(store, upload, checksums=lines(sums(built) | {"etcd": "a" * 64}))
    assert "have other checksums than those of the release; nothing was changed" in done.stderr
    assert list(store.parent.iterdir()) == []


def test_an_archive_with_another_checksum_is_an_error_with_both(tmp_path: Path, built: Path, store: Path) -> None:
    upload = pack_directory(built, sums(built), tmp_path / "upload")
    done = install(store, upload, sha256="a" * 64)
    real = hashlib.sha256(upload.read_bytes()).hexdigest()
    assert f"has the SHA-256 checksum {real}, but {'a' * 64} is expected" in done.stderr
    assert list(store.parent.iterdir()) == []


def test_another_version_than_the_configured_one_is_not_installed(tmp_path: Path, built: Path, store: Path) -> None:
    (built / "etcd").write_text("#!/bin/sh\necho etcd Version: 3.5.30\n")
    upload = pack_directory(built, sums(built), tmp_path / "upload")
    done = install(store, upload, checksums=lines(sums(built)))
    assert "contains etcd 3.5.30, but release.version is 3.6.16; nothing was changed" in done.stderr
    assert list(store.parent.iterdir()) == []


def test_a_program_that_does_not_run_on_the_host_is_not_installed(tmp_path: Path, built: Path, store: Path) -> None:
    (built / "etcd").write_bytes(b"\x7fELF of another machine")
    upload = pack_directory(built, sums(built), tmp_path / "upload")
    done = install(store, upload, checksums=lines(sums(built)))
    assert "does not run on this host" in done.stderr
    assert list(store.parent.iterdir()) == []


def test_programs_are_found_anywhere_in_an_archive_and_other_files_with_their_name_are_ignored(
    tmp_path: Path, built: Path, store: Path
) -> None:
    upload = tmp_path / "upload"
    completion = tmp_path / "completion"
    completion.write_text("complete\n")
    with tarfile.open(upload, "w:gz") as archive:
        archive.add(completion, "usr/share/completions/etcdctl")
        for name in ("etcd", "etcdctl"):
            archive.add(built / name, f"usr/bin/{name}")
    done = install(store, upload, sha256=hashlib.sha256(upload.read_bytes()).hexdigest())
    assert done.returncode == 0, done.stderr
    assert sorted(path.name for path in store.iterdir()) == [".sums", "etcd", "etcdctl"]
    assert (store / "etcdctl").read_text() == (built / "etcdctl").read_text()


def test_a_url_with_a_token_is_in_no_argument_and_no_message(tmp_path: Path, store: Path) -> None:
    url, curl = 'https://example.org/secret/etcd.tar.gz?token="s3cret\\', tmp_path / "curl"
    curl.write_text(f'#!/bin/sh\necho "$@" >{tmp_path}/arguments\ncat >{tmp_path}/configuration\nexit 22\n')
    curl.chmod(0o755)
    done = run([str(store), "", "a" * 64, "3.6.16"], url=url, path=f"{tmp_path}:/usr/bin:/bin")
    assert "could not download https://example.org/.../etcd.tar.gz; nothing was changed" in done.stderr
    assert "secret" not in (tmp_path / "arguments").read_text() + done.stderr
    escaped = url.replace("\\", "\\\\").replace('"', '\\"')
    assert (tmp_path / "configuration").read_text() == f'url = "{escaped}"\n'


@pytest.fixture(scope="module")
def minimal(tmp_path_factory: pytest.TempPathFactory) -> str:
    return path_without(tmp_path_factory.mktemp("minimal") / "bin", "tar", "bzip2", "xz", "dpkg-deb", "python3")


def packed(built: Path, packing: str) -> Upload:
    file = built.with_name("archive")
    for name, text in {"z/etcdctl": "complete", "empty": "", "größe": "x" * 512, "long" * 40: "x" * 513}.items():
        (built / name).parent.mkdir(exist_ok=True)
        (built / name).write_text(text)
    if packing.startswith("-Z"):
        (built / "DEBIAN").mkdir(mode=0o755)
        (built / "DEBIAN/control").write_text("Package: etcd\nVersion: 1\nArchitecture: all\n")
        require_programs("dpkg-deb")
        subprocess.run(["dpkg-deb", packing, "--build", built, file], check=True, capture_output=True)
    else:
        with tarfile.open(file, packing) as archive:
            archive.add(built, "etcd")
    return Upload(file, file_sha256(file))


@pytest.mark.parametrize("packing", ["w", "w:gz", "w:xz", "w:bz2", "-Zxz", "-Zgzip"])
def test_a_host_needs_only_gzip_for_an_upload(built: Path, store: Path, minimal: str, packing: str) -> None:
    upload = unpack_for_hosts(packed(built, packing), built.with_name("cache"))
    done = run([str(store), str(upload.file), upload.sha256, "3.6.16"], url="", path=minimal)
    assert (done.returncode, done.stderr) == (0, "")
    assert sums(store) == sums(built)


@pytest.mark.parametrize(("packing", "length"), [("w", 5130), ("w:gz", -4)])
def test_without_tar_an_incomplete_archive_is_not_installed(
    built: Path, store: Path, minimal: str, packing: str, length: int
) -> None:
    file = packed(built, packing).file
    file.write_bytes(file.read_bytes()[:length])
    assert "could not unpack" in run([str(store), str(file), "", "3.6.16"], url="", path=minimal).stderr
    assert list(store.parent.iterdir()) == []


@pytest.mark.parametrize(("packing", "program"), [("w:xz", "tar"), ("-Zxz", "dpkg-deb")])
@pytest.mark.needs("curl")
def test_a_download_that_the_host_cannot_unpack_names_both_ways(
    built: Path, store: Path, minimal: str, packing: str, program: str
) -> None:
    done = run([str(store), "", "", "3.6.16"], url=packed(built, packing).file.as_uri(), path=minimal)
    assert f"Install {program}, or write delivery: push" in done.stderr


def test_the_archive_of_the_etcd_project_is_uploaded_as_it_is(built: Path, tmp_path: Path) -> None:
    archive = packed(built, "w:gz")
    assert unpack_for_hosts(archive, tmp_path) == archive


def test_a_damaged_copy_in_the_cache_is_unpacked_again(built: Path, tmp_path: Path) -> None:
    archive = packed(built, "w:bz2")
    upload = unpack_for_hosts(archive, tmp_path)
    upload.file.write_text("damaged")
    assert unpack_for_hosts(archive, tmp_path) == upload
    assert file_sha256(upload.file) == upload.sha256


@pytest.mark.parametrize("content", [b"BZh9damaged data", b"\xfd7zXZ\0", b"!<arch>\nshort"])
def test_a_damaged_archive_is_not_uploaded(tmp_path: Path, content: bytes) -> None:
    (tmp_path / "archive").write_bytes(content)
    with pytest.raises(ArtifactError, match="could not unpack"):
        unpack_for_hosts(Upload(tmp_path / "archive", "a"), tmp_path)
