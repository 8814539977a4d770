"""Checksum files as projects publish them beside their archives and images."""

import hashlib
from pathlib import Path

import pytest

from etcd_cluster.config.files import DAMAGED, LocalFiles, published_checksum_of

CONTENT = b"an image"
SHA256, SHA512 = hashlib.sha256(CONTENT).hexdigest(), hashlib.sha512(CONTENT).hexdigest()
OTHER = "0" * 64
PUBLISHED = {
    "SHA256SUMS": f"{SHA256}  image.qcow2\n",
    "SHA256SUMS of Ubuntu": f"{OTHER} *other.img\n{SHA256} *image.qcow2\n",
    "SHA256SUMS with Windows line ends": f"\ufeff{SHA256.upper()}  image.qcow2\r\n\r\n{OTHER}  other\r\n",
    "SHA512SUMS of Debian": f"{SHA512}  ./image.qcow2\n{'0' * 128}  not-downloaded.qcow2\n",
    "Fedora-Cloud-CHECKSUM": f"-----BEGIN PGP SIGNED MESSAGE-----\n# comment\nSHA256 (image.qcow2) = {SHA256}\n",
    "image.qcow2.SHA256SUM": f"SHA256 (image.qcow2) = {SHA256}\n",
    "checksums.txt of openssl": f"SHA2-512(image.qcow2)= {SHA512}\n",
}


def beside(directory: Path, **published: str | bytes) -> str | None:
    image = directory / "image.qcow2"
    image.write_bytes(CONTENT)
    for name, text in published.items():
        (directory / name).write_bytes(text if isinstance(text, bytes) else text.encode())
    return published_checksum_of(str(image), LocalFiles())


@pytest.mark.parametrize("name", PUBLISHED)
def test_the_sha256_of_a_file_comes_from_a_published_checksum(name: str, tmp_path: Path) -> None:
    assert beside(tmp_path, **{name.partition(" ")[0]: PUBLISHED[name]}) == SHA256


def test_a_checksum_file_of_powershell_is_read(tmp_path: Path) -> None:
    assert beside(tmp_path, SHA256SUMS=f"{SHA256}  image.qcow2\r\n".encode("utf-16")) == SHA256


def test_a_file_with_another_sha512_than_the_published_one_has_no_sha256(tmp_path: Path) -> None:
    assert beside(tmp_path, SHA512SUMS=f"{'0' * 128}  image.qcow2\n") == DAMAGED


def test_sha256sums_counts_more_than_other_checksum_files(tmp_path: Path) -> None:
    others = {"SHA512SUMS": f"{SHA512}  image.qcow2\n", "CHECKSUM": f"{SHA256}  image.qcow2\n"}
    assert beside(tmp_path, SHA256SUMS=f"{OTHER}  image.qcow2\n", **others) == OTHER


def test_a_file_without_a_checksum_has_none(tmp_path: Path) -> None:
    assert beside(tmp_path, SHA256SUMS=f"{SHA256}  other.qcow2\nnonsense\n", CHECKSUM=b"\xff\x00\xff") is None
