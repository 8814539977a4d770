"""Locates the archives of a bundle, and downloads or copies them into its folder."""

import gzip
import re
import shutil
import zlib
from dataclasses import dataclass
from importlib import metadata
from pathlib import Path
from urllib.parse import urlsplit

from etcd_cluster.advice.errors import InvalidInputError, OperationError
from etcd_cluster.common.decoding import decode_text
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.config.files import parse_checksums
from etcd_cluster.config.types import WEB_URL
from etcd_cluster.local.downloads import PART, DownloadError, continue_download, open_url
from etcd_cluster.local.progress import print_progress
from etcd_cluster.project.bundle.install import RELEASES, file_checksum
from etcd_cluster.project.init import software
from etcd_cluster.project.init.members import Keys

GITHUB = "https://github.com/pulumi/{project}/releases/download/v{version}"
PULUMI_OPTION = "--pulumi"


@dataclass(frozen=True, kw_only=True)
class BundleArchive:
    """An archive that belongs in the bundle, with its source and checksum."""

    name: str  # its path in the bundle
    source: str  # a URL or a local path
    option: str  # the command-line option that selects another source
    sha256: str = ""  # the published checksum. Pulumi does not verify one for its plugins


def pulumi_archive(mirror: str | None, platform: str) -> BundleArchive:
    """Return the source and checksum of the Pulumi CLI archive that matches the installed SDK."""
    version = metadata.version("pulumi")
    place = mirror or GITHUB.format(project="pulumi", version=version)
    name = f"pulumi-v{version}-{platform.replace('amd64', 'x64')}.tar.gz"
    checksums = f"pulumi-{version}-checksums.txt"
    sha256 = parse_checksums(_read_checksums(_below(place, checksums))).get(name)
    if not sha256:
        raise InvalidInputError(f"{checksums} has no checksum of {name}. Correct {PULUMI_OPTION}.")
    return BundleArchive(
        name=f"pulumi/{name}", source=_below(place, name), option=PULUMI_OPTION, sha256=sha256
    )


def plugin_archive(mirror: str | None, platform: str, plugin: str, version: str) -> BundleArchive:
    """Return the name and source of a Pulumi plugin's archive, in `mirror` or else on GitHub."""
    place = mirror or GITHUB.format(project=f"pulumi-{plugin}", version=version)
    name = f"pulumi-resource-{plugin}-v{version}-{platform}.tar.gz"
    return BundleArchive(name=f"pulumi/{name}", source=_below(place, name), option=PULUMI_OPTION)


def release_archive(
    publisher: software.Publisher, typed: str | None, architecture: str
) -> BundleArchive:
    """Return the name, source and checksum of the etcd or restic archive that `typed` selects.

    Raise InvalidInputError if the file was renamed, because `init` finds it by its published name.
    """
    software.require_source(publisher, typed)
    keys: Keys = software.find_file(publisher, typed, architecture)
    name = Path(keys.get("archive") or urlsplit(keys["url"]).path).name
    if not publisher.newest_file([name], architecture):
        usual = publisher.file.format(version="VERSION", architecture=architecture)
        raise InvalidInputError(
            f"{name} is not named like a release of {publisher.program}.\n"
            f"Name a file {usual} with {publisher.option}."
        )
    return BundleArchive(
        name=f"{RELEASES}/{publisher.program}/{name}",
        source=keys.get("archive") or keys["url"],
        option=publisher.option,
        sha256=keys["sha256"],
    )


def _is_url(source: str) -> bool:
    return bool(re.fullmatch(WEB_URL, source))


def _below(place: str, name: str) -> str:
    if not _is_url(place):
        return str(Path(place, name).expanduser())
    parts = urlsplit(place)
    return parts._replace(path=f"{parts.path.rstrip('/')}/{name}").geturl()


def _read_checksums(source: str) -> str:
    try:
        with open_url(source) if _is_url(source) else Path(source).open("rb") as file:
            return decode_text(file.read(software.LONGEST_CHECKSUMS))
    except (DownloadError, FileNotFoundError) as error:
        raise _source_error(error, PULUMI_OPTION) from None


def _source_error(error: DownloadError | FileNotFoundError, option: str) -> OperationError:
    other = f"name another directory or URL with {option}"
    if isinstance(error, DownloadError):
        return OperationError(
            paragraphs([str(error), f"Run the command again to continue, or {other}."])
        )
    return OperationError(f"{error.filename} does not exist.\nCopy this file there, or {other}.")


def fetch_archive(archive: BundleArchive, folder: Path) -> None:
    """Download or copy the archive into `folder` and verify it, unless a valid copy is there."""
    file = folder / archive.name
    if file.exists() and _is_whole(file, archive.sha256):
        print_progress(f"{file.name} already exists")
        return
    print_progress(f"fetching {file.name}")
    file.parent.mkdir(parents=True, exist_ok=True)
    part = file.with_name(f"{file.name}.part")
    try:
        if _is_url(archive.source):
            continue_download(archive.source, part)
        else:
            shutil.copyfile(archive.source, part)
    except (DownloadError, FileNotFoundError) as error:
        raise _source_error(error, archive.option) from None
    if not _is_whole(part, archive.sha256):
        part.unlink()
        raise OperationError(
            f"{file.name} does not match its checksum.\n"
            f"Run the command again, or name another directory or URL with {archive.option}."
        )
    part.replace(file)


def _is_whole(file: Path, sha256: str) -> bool:
    if sha256:
        return file_checksum(file) == sha256
    try:
        with gzip.open(file) as content:  # gzip verifies its checksum at the end of the file
            while content.read(PART):
                pass
            return content.tell() > 0
    except gzip.BadGzipFile, EOFError, zlib.error:
        return False
