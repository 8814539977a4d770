"""Finds the releases of etcd and restic, and their published checksums."""

import hashlib
import os
import re
import shlex
import subprocess
import sys
import tarfile
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from urllib.parse import unquote, urlsplit

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.common.decoding import decode_text
from etcd_cluster.common.urls import hide_url_secrets
from etcd_cluster.config.files import CHECKSUMS, LocalFiles, parse_checksums, published_checksum_of
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.config.rules.releases import BINARIES
from etcd_cluster.config.types import SHA256_DIGITS, WEB_URL
from etcd_cluster.etcd.versions import DURABLE_DEFRAGMENTATION, version_numbers
from etcd_cluster.local.downloads import DownloadError, open_url
from etcd_cluster.project.bundle.install import RELEASES
from etcd_cluster.project.init.members import Keys
from etcd_cluster.stack.project import read_yaml_mapping

ETCD_VERSION = str(DURABLE_DEFRAGMENTATION["3.6"])
RESTIC_VERSION = "0.19.1"  # earlier ones fail on file systems without chmod, such as CIFS
VERSION = re.compile(r"(?<![0-9.])[0-9]+\.[0-9]+\.[0-9]+(?![0-9]|\.[0-9])")
ARCHITECTURE = re.compile("amd64|arm64|ppc64le|s390x|riscv64")
OTHER_SYSTEM = re.compile("darwin|windows|freebsd")
ELF_MACHINES = {b"\x3e\0": "amd64", b"\xb7\0": "arm64"}
ELF_MACHINE = slice(18, 20)  # in the header of a program
LONGEST_CHECKSUMS = 1024**2  # bytes
# After an installation from a bundle, this contains a directory each for etcd and restic.
BUNDLED = Path(sys.prefix, RELEASES)
PROJECT_RELEASES = Path("releases")  # where an earlier `init` copied its releases


@dataclass(frozen=True, kw_only=True)
class Publisher:
    """Where and under which file names the releases of etcd or restic are published."""

    program: str
    option: str
    default: str  # version
    folder: str  # the URL of a release, with {version}
    file: str  # with {version} and {architecture}

    def newest_file(self, names: Iterable[str], architecture: str) -> str:
        """Return the file name in `names` of the newest release for `architecture`, or ""."""
        by_version = {}
        for name in names:
            version = _version_in(name)
            if version and name == self.file.format(version=version, architecture=architecture):
                by_version[tuple(version_numbers(version))] = name
        return by_version[max(by_version)] if by_version else ""


ETCD = Publisher(
    program="etcd",
    option="--release",
    default=ETCD_VERSION,
    folder="https://github.com/etcd-io/etcd/releases/download/v{version}",
    file="etcd-v{version}-linux-{architecture}.tar.gz",
)
RESTIC = Publisher(
    program="restic",
    option="--restic",
    default=RESTIC_VERSION,
    folder="https://github.com/restic/restic/releases/download/v{version}",
    file="restic_{version}_linux_{architecture}.bz2",
)


def require_source(publisher: Publisher, typed: str | None) -> None:
    """Raise InvalidInputError unless `typed` is empty, a version, a URL or an existing path."""
    if not typed or _typed_version(typed) or re.fullmatch(WEB_URL, typed):
        return
    if "://" in typed:
        raise InvalidInputError(
            f"{publisher.option} needs an http or https URL without spaces and without a password."
        )
    if not os.path.exists(os.path.expanduser(typed)):
        raise InvalidInputError(
            f"{typed} is not a file, a directory, a URL, or a version "
            f"such as {publisher.default}.\n"
            f"Correct {publisher.option}."
        )


def find_etcd(typed: str | None, architecture: str) -> Keys:
    """Return the `release` configuration for the --release value `typed`, without `delivery`."""
    directory = Path(os.path.expanduser(typed or "."))
    if typed and not _typed_version(typed) and os.path.isfile(directory / "etcd"):
        return _binaries_source(directory, architecture)
    source = find_file(ETCD, typed, architecture)
    if "url" in source:
        place = unquote(urlsplit(source["url"]).path)
        version = _version_in(Path(place).name) or _version_in(place)
    else:
        place = source["archive"]
        version = _version_in(Path(place).name) or _version_in_archive(Path(place))
    if not version:
        name = ETCD.file.format(version="VERSION", architecture=architecture)
        raise InvalidInputError(
            f"the name of {place} does not show the version of etcd.\n"
            f"Name the file {name}, also in {CHECKSUMS}."
        )
    return {"version": version, **source}


def find_file(publisher: Publisher, typed: str | None, architecture: str) -> Keys:
    """Return `sha256` and `archive` or `url` for the release at a version, path or URL.

    If `typed` is empty, use the newest local release file, or else the default version.
    """
    if not typed:
        typed = _newest_local_file(publisher, architecture) or publisher.default
    if version := _typed_version(typed):
        return _published_source(publisher, version, architecture)
    if re.fullmatch(WEB_URL, typed):
        return _mirrored_source(publisher, typed, architecture)
    path = Path(os.path.expanduser(typed))
    if path.is_dir():
        path /= _file_in(publisher, typed, (file.name for file in path.glob("*")), architecture)
    return _local_source(publisher, path, architecture)


def _local_folders(publisher: Publisher) -> list[Path]:
    return [Path(), PROJECT_RELEASES, BUNDLED / publisher.program]


def _newest_local_file(publisher: Publisher, architecture: str) -> str:
    for folder in _local_folders(publisher):
        if name := publisher.newest_file((file.name for file in folder.glob("*")), architecture):
            return str(folder / name)
    return ""


def _published_source(publisher: Publisher, version: str, architecture: str) -> Keys:
    name = publisher.file.format(version=version, architecture=architecture)
    for local in _local_folders(publisher):
        if os.path.isfile(local / name):
            return _local_source(publisher, local / name, architecture)
    folder = publisher.folder.format(version=version)
    try:
        return _url_source(publisher, f"{folder}/{name}", architecture)
    except DownloadError as error:
        if error.status == HTTPStatus.NOT_FOUND:
            raise InvalidInputError(
                f"{publisher.program} has no release {version}. Correct {publisher.option}."
            ) from None
        raise OperationError(
            f"this machine cannot download {publisher.program} {version}: {error.reason}.\n"
            "If it cannot reach the server, fetch these two files on another machine:\n"
            f"  {folder}/{name}\n  {folder}/{CHECKSUMS}"
            f"\nCopy them into a directory, and run the command again with {publisher.option} "
            "DIRECTORY."
        ) from None


def _mirrored_source(publisher: Publisher, url: str, architecture: str) -> Keys:
    """Return `url` and `sha256` for a mirror, given the URL of the file or of its directory."""
    path = urlsplit(url).path
    name = path.rpartition("/")[2]
    try:
        if not name or _typed_version(name) or "." not in name:
            directory = urlsplit(url)._replace(path=f"{path.rstrip('/')}/").geturl()
            names = download_checksums(directory)
            name = _file_in(publisher, hide_url_secrets(directory), names, architecture)
            url = _url_beside(directory, name)
        return _url_source(publisher, url, architecture)
    except DownloadError as error:
        raise OperationError(
            f"{error}.\nCorrect {publisher.option}. "
            f"The server needs the file of the release, and the {CHECKSUMS} of the release "
            "in the same directory."
        ) from None


def _url_source(publisher: Publisher, url: str, architecture: str) -> Keys:
    name = unquote(urlsplit(url).path.rpartition("/")[2])
    _require_architecture(publisher, name, architecture)
    sha256 = download_checksums(url).get(name, "")
    if len(sha256) != SHA256_DIGITS:
        checksums = hide_url_secrets(_url_beside(url, CHECKSUMS))
        raise InvalidInputError(
            f"{checksums} has no checksum of {name}.\nCorrect {publisher.option}."
        )
    with open_url(url):  # the file itself may be missing
        return {"url": url, "sha256": sha256}


def download_checksums(url: str, file: str = CHECKSUMS) -> dict[str, str]:
    """Download the checksum file next to `url`, and return its checksums by file name."""
    with open_url(_url_beside(url, file)) as response:
        return parse_checksums(decode_text(response.read(LONGEST_CHECKSUMS)))


def _url_beside(url: str, name: str) -> str:
    parts = urlsplit(url)
    return parts._replace(path=f"{parts.path.rpartition('/')[0]}/{name}").geturl()


def _file_in(publisher: Publisher, place: str, names: Iterable[str], architecture: str) -> str:
    if name := publisher.newest_file(names, architecture):
        return name
    wanted = publisher.file.format(version="VERSION", architecture=architecture)
    raise InvalidInputError(
        f"{place} has no {publisher.program} for the hosts: a file {wanted}.\n"
        f"Copy this file there, or correct {publisher.option}."
    )


def _local_source(publisher: Publisher, file: Path, architecture: str) -> Keys:
    _require_architecture(publisher, file.name, architecture)
    published = published_checksum_of(str(file), LocalFiles()) or _configured_checksum(file)
    if published is None:
        folder = publisher.folder.format(version=_version_in(file.name) or "VERSION")
        raise RefusalError(
            f"there is no {CHECKSUMS} with {file.name} in {file.absolute().parent}.\n"
            f"Add the lines of this file to {CHECKSUMS} in this directory, "
            f"then run the command again:\n  {folder}/{CHECKSUMS}"
        )
    _require_checksum(file, published)
    return {"archive": project_path(file), "sha256": published}


def _configured_checksum(file: Path) -> str | None:
    """Return the checksum that another stack of this project configures for the file, if any."""
    for stack_file in sorted(Path().glob("Pulumi.*.y*ml")):
        with suppress(AttributeError):  # `pulumi up` reports what is wrong with that stack
            config = read_yaml_mapping(stack_file).get("config", {})
            restic = config.get(f"{NAMESPACE}:backup", {}).get("restic", {})
            for source in (config.get(f"{NAMESPACE}:release", {}), restic):
                if source.get("archive") == project_path(file) and "sha256" in source:
                    return str(source["sha256"]).lower()
    return None


def _binaries_source(directory: Path, architecture: str) -> Keys:
    checksums = LocalFiles().checksums(str(directory), BINARIES) or {}
    if checksums.keys() != set(BINARIES):
        raise RefusalError(
            f"{directory} has no {CHECKSUMS} with {', '.join(BINARIES)}.\n"
            "Name the archive of the release with --release. Or check the binaries, and run this "
            f"in their directory:\n  sha256sum {shlex.join(BINARIES)} > {CHECKSUMS}"
        )
    for name, sha256 in checksums.items():
        _require_checksum(directory / name, sha256)
    etcd = directory.absolute() / "etcd"
    with etcd.open("rb") as file:
        built_for = ELF_MACHINES.get(file.read(ELF_MACHINE.stop)[ELF_MACHINE], architecture)
    if built_for != architecture:
        raise _architecture_error(ETCD, str(etcd), architecture)
    version = _printed_version(etcd) or _version_in(etcd.parent.name)
    if not version:
        raise InvalidInputError(
            f"{etcd} does not run on this machine, so its version is not known.\n"
            f"Write the version into the name of the directory, as in etcd-v{ETCD_VERSION}."
        )
    return {"version": version, "directory": project_path(directory)}


def file_digest(file: Path, algorithm: str = "sha256") -> str:
    """Return the file's checksum, or raise OperationError if it cannot be read."""
    try:
        with file.open("rb") as content:
            return hashlib.file_digest(content, algorithm).hexdigest()
    except OSError as error:
        raise OperationError(f"{file} cannot be read: {error.strerror}") from None


def _require_checksum(file: Path, published: str) -> None:
    if file_digest(file) != published:
        raise RefusalError(
            f"{file} does not match its published checksum.\n"
            f"Fetch this file and its {CHECKSUMS} again."
        )


def _require_architecture(publisher: Publisher, name: str, architecture: str) -> None:
    named = ARCHITECTURE.search(name)
    if OTHER_SYSTEM.search(name) or (named and named[0] != architecture):
        raise _architecture_error(publisher, name, architecture)


def _architecture_error(publisher: Publisher, name: str, architecture: str) -> RefusalError:
    return RefusalError(
        f"{name} does not run on the hosts.\n"
        f"Name a release for Linux on {architecture} with {publisher.option}."
    )


def _typed_version(typed: str) -> str:
    """Return `typed` as a version, or "" if it is not a version or is the name of a directory."""
    version = typed.lower().removeprefix("v")
    return version if VERSION.fullmatch(version) and not os.path.isdir(typed) else ""


def _version_in(text: str) -> str:
    match = VERSION.search(text)
    return match[0] if match else ""


def _version_in_archive(file: Path) -> str:
    """Return the version in the name of the archive's top-level directory, or ""."""
    with suppress(tarfile.TarError, OSError, EOFError), tarfile.open(file) as archive:
        first = archive.next()
        return _version_in(first.name) if first else ""
    return ""


def _printed_version(etcd: Path) -> str:
    with suppress(OSError, subprocess.TimeoutExpired):
        process = subprocess.run(
            [etcd, "--version"], capture_output=True, text=True, timeout=20, start_new_session=True
        )
        return _version_in(process.stdout.partition("\n")[0])
    return ""


def project_path(path: Path) -> str:
    """Return the path relative to the current directory if it is inside it, else absolute."""
    absolute = Path(os.path.abspath(path))
    here = Path.cwd()
    return str(absolute.relative_to(here) if absolute.is_relative_to(here) else absolute)
