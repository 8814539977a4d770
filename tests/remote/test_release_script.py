"""The script that installs a release on a host, run here in a temporary directory."""

import hashlib
import subprocess
import tarfile
from pathlib import Path

import pytest

from etcd_cluster.remote.artifacts import pack_directory
from etcd_cluster.remote.commands import script_text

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
