"""Finds the image of the VMs, compares it with its published checksum, and pins it."""

import os
import re
from http import HTTPStatus
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote, unquote, urlsplit

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.common.text_layout import paragraphs, sentence
from etcd_cluster.config.files import CHECKSUMS, LocalFiles, published_checksum_of
from etcd_cluster.config.types import SHA256_DIGITS, WEB_URL
from etcd_cluster.hypervisors.image_checks import HEADER_SIZE, QCOW2, parse_header
from etcd_cluster.hypervisors.images import DEBIAN, DOWNLOADS, is_url
from etcd_cluster.local.downloads import DownloadError, continue_download
from etcd_cluster.local.progress import print_progress
from etcd_cluster.project.init import software
from etcd_cluster.project.init.members import Keys

# Debian eventually removes its dated directories, so the default cannot point to one of them.
DEFAULT_IMAGE = f"{DEBIAN}bookworm/latest/debian-12-genericcloud-amd64.qcow2"


class PinnedImage(NamedTuple):
    """The `image` configuration, and a description of how the image was verified."""

    keys: Keys
    text: str


def require_source(typed: str | None) -> None:
    """Raise InvalidInputError unless --image is omitted, an https URL or an existing file."""
    if not typed or (typed.startswith("https://") and re.fullmatch(WEB_URL, typed)):
        return
    if "://" in typed:
        raise InvalidInputError("--image needs an https URL without spaces and without a password.")
    if not os.path.isfile(os.path.expanduser(typed)):
        raise InvalidInputError(f"{typed} is neither a file nor a URL. Correct --image.")


def pin_image(typed: str | None) -> PinnedImage:
    """Return the `image` configuration with its SHA-256 for a file or URL, downloading a URL."""
    source = typed or DEFAULT_IMAGE
    try:
        return _pin_url(source) if is_url(source) else _pin_file(Path(os.path.expanduser(source)))
    except DownloadError as error:
        raise OperationError(
            f"{error}.\nRun the command again, which continues the download. Without internet, "
            "fetch this file and the checksums next to it on another machine, "
            f"and add --image FILE:\n  {source.partition('?')[0]}"
        ) from None
    except OSError as error:
        raise OperationError(f"{error.filename} cannot be written: {error.strerror}.") from None


def _pin_file(file: Path) -> PinnedImage:
    sha256 = software.file_digest(file)
    _require_qcow2(file, str(file))
    published = published_checksum_of(str(file), LocalFiles())
    if published not in (None, sha256):
        raise RefusalError(
            f"{file} does not match the checksum in the same directory.\n"
            "Fetch both again. If you have changed the image on purpose, give it another name."
        )
    result = (
        "has its published checksum" if published else "has no checksum next to it: not checked"
    )
    keys = {"source": software.project_path(file), "sha256": sha256}
    return PinnedImage(keys, f"{file.name}, which {result}")


def _pin_url(url: str) -> PinnedImage:
    name = unquote(urlsplit(url).path.rpartition("/")[2])
    published = _published_checksum(url, name)
    earlier = (file for file in DOWNLOADS.glob("?" * SHA256_DIGITS) if _matches(file, published))
    file = next(earlier, None) or _download(url, name, published)
    _require_qcow2(file, name)
    keys = {"source": url, "sha256": file.name}
    return PinnedImage(keys, f"{name}, which has its published checksum")


def _published_checksum(url: str, name: str) -> str:
    # As Debian, Ubuntu, Rocky and CentOS Stream name them.
    files = ("SHA512SUMS", CHECKSUMS, f"{quote(name)}.CHECKSUM", "CHECKSUM")
    for file in files:
        try:
            if published := software.download_checksums(url, file).get(name):
                return published
        except DownloadError as error:
            if error.status not in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND):
                raise
    raise RefusalError(
        f"the server has no checksum of {name} in its directory (tried: {', '.join(files)}).\n"
        "Correct the URL. Or download and check the image yourself, and add --image FILE."
    )


def _matches(file: Path, published: str) -> bool:
    algorithm = "sha256" if len(published) == SHA256_DIGITS else "sha512"
    return software.file_digest(file, algorithm) == published


def _download(url: str, name: str, published: str) -> Path:
    print_progress(f"downloading {name}")
    DOWNLOADS.mkdir(parents=True, exist_ok=True)
    part = DOWNLOADS / f"{published[:16]}.part"
    continue_download(url, part)
    if not _matches(part, published):
        part.unlink()
        raise RefusalError(
            f"{name} does not match its published checksum, so it was deleted.\n"
            "The publisher may just have replaced it. Run the command again."
        )
    return part.replace(DOWNLOADS / software.file_digest(part))


def _require_qcow2(file: Path, name: str) -> None:
    with file.open("rb") as content:
        kind = parse_header(content.read(HEADER_SIZE), 0).kind
    if kind != QCOW2:
        raise RefusalError(
            paragraphs(
                [f"{name} is {kind.description}.", sentence(kind.fix), "Then use --image FILE."]
            )
        )
