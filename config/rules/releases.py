"""Validation rules for the etcd release: it is supported, and its files exist with checksums."""

import shlex
from collections.abc import Iterator

from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.common.urls import hide_url_secrets
from etcd_cluster.config.backup import Restic
from etcd_cluster.config.errors import Violation, format_value
from etcd_cluster.config.files import (
    ANOTHER_SHA512,
    CHECKSUMS,
    DAMAGED,
    Files,
    published_checksum_of,
)
from etcd_cluster.config.partial import Draft, has_valid
from etcd_cluster.config.release import ReleaseSource
from etcd_cluster.etcd.versions import FLOORS, MINORS, is_below_floor, is_end_of_life, is_known

BINARIES = ("etcd", "etcdctl", "etcdutl")
SOURCE_KEYS = ("directory", "archive", "url")
LAB_RELEASE = ".cache/release/3.6.18"  # used by the example stacks in the repository


def check_supported_release(draft: Draft) -> Iterator[Violation]:
    """Check that the release is supported and has the security fixes of its minor version."""
    if not has_valid(draft.release, "version"):
        return
    version = draft.release.version
    if is_end_of_life(version):
        problem = (
            f"gets no security fixes, because etcd {version.minor} has reached its end of life"
        )
        fix = f"choose a release of {' or '.join(MINORS)}"
    elif not is_known(version):
        problem = f"is a release of etcd {version.minor}, which this program does not support"
        fix = f"choose a release of {' or '.join(MINORS)}"
    elif is_below_floor(version):
        problem = (
            "has a known vulnerability: "
            "anyone who can reach the TLS ports can make etcd unavailable (GHSA-6vch-q96h-7gc3)"
        )
        fix = f"choose {FLOORS[version.minor]} or a later release of {version.minor}"
    else:
        return
    yield Violation(
        key="release.version", value=format_value(str(version)), problem=problem, fix=fix
    )


def check_release_source(draft: Draft) -> Iterator[Violation]:
    """Check that `release` sets exactly one of `directory`, `archive` and `url`, with checksums."""
    release = draft.release
    if not has_valid(release, *SOURCE_KEYS):
        return
    if len(release.sources) != 1:
        problem = "has neither directory nor archive nor url"
        if release.sources:
            problem = f"has {' and '.join(release.sources)}, but needs only one of them"
        fix = "set directory or archive to upload local files, or set url for a download"
        yield Violation(key="release", value=None, problem=problem, fix=fix)
    elif release.directory is None:
        yield from check_archive("release", release, draft.files)
    elif has_valid(release, "sha256"):
        yield from _check_directory(release, release.directory, draft.files)


def check_archive(key: str, source: ReleaseSource | Restic, files: Files) -> Iterator[Violation]:
    """Check that the archive or URL of `source` has a checksum, and that a local archive exists."""
    archive = source.archive
    if archive is not None and not files.exists(archive):
        yield Violation(
            key=f"{key}.archive",
            value=format_value(archive),
            problem="does not exist",
            fix="correct the path, or copy the archive to this path",
        )
        return
    if not has_valid(source, "sha256"):
        return
    checksum = archive_checksum(source, files)
    if checksum == DAMAGED:
        problem, fix = ANOTHER_SHA512
        yield Violation(key=f"{key}.archive", value=format_value(archive), problem=problem, fix=fix)
    elif checksum is None:
        problem = f"is missing for {hide_url_secrets(str(archive or source.url))}"
        fix = "write the checksum of this archive from the SHA256SUMS file of the release"
        if archive:
            fix += f", or add a {CHECKSUMS} file in the same directory"
        yield Violation(key=f"{key}.sha256", value=None, problem=problem, fix=fix)


def check_delivery(draft: Draft) -> Iterator[Violation]:
    """Check that the release has a URL if the hosts are to download it."""
    if has_valid(draft.release, "delivery", *SOURCE_KEYS):
        yield from check_download("release", draft.release)


def check_download(key: str, source: ReleaseSource | Restic) -> Iterator[Violation]:
    """Check that `delivery: pull` comes with a URL: hosts cannot download local files."""
    if source.delivery == "pull" and "url" not in source.sources:
        yield Violation(
            key=f"{key}.delivery",
            value=format_value("pull"),
            problem=f"needs {key}.url, because the hosts download it",
            fix=f"set {key}.url and {key}.sha256, or remove {key}.delivery: "
            "local files are always uploaded",
        )


def check_downgrade(draft: Draft) -> Iterator[Violation]:
    """Check that `release.downgrade`, if set, is the minor version of `release.version`.

    This keeps a forgotten entry from permitting a later downgrade.
    """
    release = draft.release
    if not has_valid(release, "version", "downgrade"):
        return
    if release.downgrade not in {None, release.version.minor}:
        yield Violation(
            key="release.downgrade",
            value=format_value(release.downgrade),
            problem=f"is not the minor version of release.version, {release.version}",
            fix="remove release.downgrade, which is only for a change to an earlier minor version",
        )


def archive_checksum(source: ReleaseSource | Restic, files: Files) -> str | None:
    """Return the archive's checksum from the configuration or a checksum file, or None."""
    if source.sha256:
        return source.sha256
    if source.archive:
        return published_checksum_of(source.archive, files)
    return None


def _check_directory(release: ReleaseSource, directory: str, files: Files) -> Iterator[Violation]:
    checksums = files.checksums(directory, BINARIES)
    missing = [name for name in BINARIES if name not in (checksums or {})]
    if release.sha256 is not None:
        yield Violation(
            key="release.sha256",
            value=format_value(release.sha256),
            problem="is the checksum of an archive, but the release is a directory",
            fix=f"remove release.sha256: the checksums of a directory are in its {CHECKSUMS} file",
        )
    if not files.exists(directory):
        problem = "does not exist"
        fix = "correct the path, or copy the release to this path"
        if directory == LAB_RELEASE and files.exists("lab/cluster"):
            fix = with_commands(
                "to create the files in .cache, run in the repository", "make up", "make preview"
            )
    elif checksums is None:
        problem = f"has no {CHECKSUMS} file"
        command = f"(cd {shlex.quote(directory)} && sha256sum {shlex.join(BINARIES)} > {CHECKSUMS})"
        fix = with_commands("check the binaries, then run in the project directory", command)
    elif missing:
        problem = f"has a {CHECKSUMS} file without {', '.join(missing)}"
        fix = "add these checksums, and the binaries if they are missing too"
    elif DAMAGED in checksums.values():
        problem, fix = ANOTHER_SHA512
    else:
        return
    yield Violation(
        key="release.directory", value=format_value(directory), problem=problem, fix=fix
    )


RULES = (check_supported_release, check_release_source, check_delivery, check_downgrade)
