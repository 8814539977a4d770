"""Releases and their checksums come from a server, or from local files."""

import hashlib
import json
import socket
import threading
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.project.init import software
from etcd_cluster.project.init.software import find_etcd, find_file, require_source

ARCHIVE = "etcd-v3.6.18-linux-amd64.tar.gz"
ARM = "etcd-v3.6.18-linux-arm64.tar.gz"
RESTIC = "restic_0.18.0_linux_amd64.bz2"


def sha256(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def publish(folder: Path, *names: str) -> Path:
    """Each file has its name as content."""
    folder.mkdir(parents=True, exist_ok=True)
    for name in names:
        (folder / name).write_text(name)
    (folder / "SHA256SUMS").write_text("".join(f"{sha256(name)}  {name}\n" for name in names))
    return folder


@pytest.fixture(autouse=True)
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """The URL of a server that stands for that of the etcd project."""
    publish(tmp_path / "www/v3.6.18", ARCHIVE, ARM, "etcd-v3.6.18-darwin-amd64.zip")
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path / "www")) as http:
        threading.Thread(target=http.serve_forever, args=(0.01,)).start()
        url = f"http://127.0.0.1:{http.server_port}"
        monkeypatch.setattr(software, "ETCD", replace(software.ETCD, folder=f"{url}/v{{version}}"))
        yield url
        http.shutdown()


@pytest.mark.parametrize("typed", [None, "3.6.18", "V3.6.18", "{}/v3.6.18", "{}/v3.6.18/", f"{{}}/v3.6.18/{ARM}"])
def test_the_checksum_is_that_of_the_file_for_the_hosts(server: str, typed: str | None) -> None:
    release = {"version": "3.6.18", "url": f"{server}/v3.6.18/{ARM}", "sha256": sha256(ARM)}
    assert find_etcd(typed and typed.format(server), "arm64") == release


@pytest.mark.parametrize("typed", [None, "3.6.18", ".", ARCHIVE])
def test_a_release_in_the_folder_is_not_downloaded(typed: str | None) -> None:
    publish(Path.cwd(), ARCHIVE, ARM, "etcd-v3.6.9-linux-amd64.tar.gz")
    assert find_etcd(typed, "amd64") == {"version": "3.6.18", "archive": ARCHIVE, "sha256": sha256(ARCHIVE)}


def test_a_second_stack_gets_the_release_and_the_checksum_of_the_first() -> None:
    (publish(Path("releases"), ARCHIVE) / "SHA256SUMS").unlink()
    release = {"version": "3.6.18", "archive": f"releases/{ARCHIVE}", "sha256": sha256(ARCHIVE)}
    Path("Pulumi.broken.yaml").write_text("config: {etcd-cluster:release: text}")
    Path("Pulumi.production.yaml").write_text(json.dumps({"config": {"etcd-cluster:release": release}}))
    assert find_etcd(None, "amd64") == release


def test_restic_is_found_in_the_same_way(tmp_path: Path) -> None:
    file = publish(tmp_path / "files", RESTIC) / RESTIC
    assert find_file(software.RESTIC, "~/files", "amd64") == {"archive": str(file), "sha256": sha256(RESTIC)}


def test_a_directory_with_binaries_is_uploaded() -> None:
    publish(Path("etcd-v3.6.18"), "etcd", "etcdctl", "etcdutl")
    assert find_etcd("etcd-v3.6.18/", "amd64") == {"version": "3.6.18", "directory": "etcd-v3.6.18"}


def test_without_internet_it_names_the_files_to_fetch(monkeypatch: pytest.MonkeyPatch) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        folder = f"http://127.0.0.1:{closed.getsockname()[1]}"
        monkeypatch.setattr(software, "ETCD", replace(software.ETCD, folder=folder))
        with pytest.raises(OperationError, match=f"\n  {folder}/{ARCHIVE}\n  {folder}/SHA256SUMS\n.+--release"):
            find_etcd(None, "amd64")


@pytest.mark.parametrize(
    ("typed", "error"),
    [
        ("3.6.99", "etcd has no release 3.6.99"),
        ("3.6", "not a file, a directory, a URL, or a version such as 3.6.18"),
        ("http://me:hush@127.0.0.1/etcd.tar.gz", "without a password"),
        (f"{{}}/v3.6.18/{ARM}", "does not run on the hosts"),
        ("{}/v3.6.18/etcd.tar.gz", "has no checksum of etcd.tar.gz"),
        (f"{{}}/{ARCHIVE}?token=hush", r"SHA256SUMS\?\[secret\]: 404"),
        ("damaged", "does not match its published checksum"),
        ("alone", f"there is no SHA256SUMS with {ARCHIVE}"),
        (".", "has no etcd for the hosts"),
    ],
)
def test_a_release_that_cannot_be_used_is_named(server: str, typed: str, error: str) -> None:
    (publish(Path("damaged"), ARCHIVE) / ARCHIVE).write_text("other")
    (publish(Path("alone"), ARCHIVE) / "SHA256SUMS").unlink()
    typed = typed.format(server)
    with pytest.raises(OperationError, match=error) as caught:
        require_source(software.ETCD, typed) or find_etcd(typed, "amd64")
    assert "hush" not in str(caught.value)
