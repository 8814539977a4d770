"""The image of a new stack, from a mirror on loopback or from a file."""

import hashlib
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.hypervisors.images import DOWNLOADS, local_path
from etcd_cluster.local import downloads
from etcd_cluster.project.init.vms.image import DEFAULT_IMAGE, pin_image
from tests.helpers.company_proxy import CompanyProxy

FOLDER, _, NAME = DEFAULT_IMAGE.rpartition("/")
CONTENT = b"QFI\xfb".ljust(8192, b"\0")
SHA256 = hashlib.sha256(CONTENT).hexdigest()


@pytest.fixture(autouse=True)
def internet(tmp_path: Path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path(NAME).write_bytes(CONTENT)
    Path("SHA512SUMS").write_text(f"{hashlib.sha512(CONTENT).hexdigest()}  {NAME}\n")
    with CompanyProxy(tmp_path / "proxy") as proxy:
        for name, value in (proxy.environment | {"no_proxy": "", "NO_PROXY": ""}).items():
            monkeypatch.setenv(name, value)
        proxy.publish(FOLDER, tmp_path / NAME, tmp_path / "SHA512SUMS")
        yield proxy


def test_a_broken_download_is_continued_with_progress_and_then_never_repeated(internet, monkeypatch) -> None:
    lines = []
    monkeypatch.setattr(downloads, "QUIET", -1)
    monkeypatch.setattr(downloads, "print_progress", lines.append)
    internet.breaks_in = DEFAULT_IMAGE
    with pytest.raises(OperationError, match="which continues the download"):
        pin_image(None)
    internet.breaks_in = ""
    assert pin_image(None).keys == pin_image(None).keys == {"source": DEFAULT_IMAGE, "sha256": SHA256}
    assert local_path(DEFAULT_IMAGE, SHA256).read_bytes() == CONTENT
    assert [start for url, start in internet.requests if url == DEFAULT_IMAGE] == [0, 4096]
    assert lines[-1] == "  8 KiB of 8 KiB"


@pytest.mark.parametrize("typed", [None, NAME])
def test_an_image_with_another_checksum_than_the_published_one_is_refused(typed) -> None:
    Path(NAME).write_bytes(CONTENT + b"!")
    with pytest.raises(OperationError, match="does not match"):
        pin_image(typed)
    assert list(DOWNLOADS.glob("*")) == []


def test_without_a_published_checksum_a_url_is_refused_and_a_file_is_pinned_as_not_checked() -> None:
    with pytest.raises(OperationError, match=r"has no checksum of own\.qcow2 in its directory"):
        pin_image(f"{FOLDER}/own.qcow2")
    Path(NAME).rename("own.qcow2")
    keys, text = pin_image("own.qcow2")
    assert keys == {"source": "own.qcow2", "sha256": SHA256}
    assert text.endswith("not checked")


def test_another_format_is_refused() -> None:
    with pytest.raises(OperationError, match="is not a qcow2 image"):
        pin_image("SHA512SUMS")


@pytest.mark.parametrize("file", ["own.qcow2.CHECKSUM", "CHECKSUM"], ids=["Rocky", "CentOS Stream"])
def test_the_checksums_of_other_distributions_are_found(internet, tmp_path: Path, file: str) -> None:
    Path(NAME).rename("own.qcow2")
    Path(file).write_text(f"# own.qcow2: 8192 bytes\nSHA256 (own.qcow2) = {SHA256}\n")
    internet.publish(f"{FOLDER}/other", tmp_path / "own.qcow2", tmp_path / file)
    assert pin_image(f"{FOLDER}/other/own.qcow2").keys["sha256"] == SHA256
