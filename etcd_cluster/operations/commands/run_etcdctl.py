"""`run-etcdctl`: runs etcdctl for a stack's `etcdctl` output, if the release is an archive."""

import hashlib
import json
import os
import shutil
import subprocess
import tarfile
import tempfile
from argparse import REMAINDER, ArgumentParser
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import IO

from pydantic import ValidationError

from etcd_cluster.config.files import LocalFiles
from etcd_cluster.config.parse import release_spec
from etcd_cluster.config.release import ReleaseSource
from etcd_cluster.config.spec import ReleaseSpec
from etcd_cluster.config.spelling import normalize_mapping
from etcd_cluster.etcd.text_layout import paragraphs
from etcd_cluster.operations.commands.shared.declaration import (
    Answer,
    CommandGroup,
    CommandOptions,
    Subcommand,
)
from etcd_cluster.operations.downloads import open_url
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack.current_config import read_without_secrets

ETCDCTL = "etcdctl"
UNPACKED = Path(".cache/etcdctl")
UPLOADS = Path(".cache/uploads")  # where `pulumi up` caches downloaded releases
PROXIES = ("https_proxy", "HTTPS_PROXY")  # the download needs them, but etcdctl must not use them
INSTALL = (
    "Install etcdctl on this machine, in a directory on PATH. It is in every release at "
    "https://github.com/etcd-io/etcd/releases, and in the Debian package etcd-client."
)


@dataclass(frozen=True, kw_only=True)
class EtcdctlOptions(CommandOptions):
    """The options of `run-etcdctl`."""

    arguments: list[str]

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the stack argument, and collect all remaining arguments for etcdctl."""
        parser.add_argument("stack", help="the stack whose release has etcdctl")
        parser.add_argument("arguments", nargs=REMAINDER, help="the arguments of etcdctl")


def run_etcdctl(options: EtcdctlOptions, _stdin: str) -> Answer:
    """Replace this process with etcdctl, or raise OperationError with how to install it."""
    try:
        program = shutil.which(ETCDCTL) or str(unpacked_etcdctl(_read_release(options.stack)))
    except OperationError as error:
        raise OperationError(
            paragraphs([f"etcdctl is not on PATH, and {error}", INSTALL])
        ) from None
    environment = {name: value for name, value in os.environ.items() if name not in PROXIES}
    os.execve(program, [ETCDCTL, *options.arguments], environment)  # noqa: S606


def _read_release(stack: str) -> ReleaseSpec:
    configured = read_without_secrets(stack).get("release")
    keys = normalize_mapping(configured, ReleaseSource) if isinstance(configured, dict) else {}
    try:
        return release_spec(ReleaseSource.model_validate_json(json.dumps(keys)), LocalFiles())
    except ValidationError:
        raise OperationError(f"the configuration of {stack} shows no release") from None


def unpacked_etcdctl(release: ReleaseSpec) -> Path:
    """Return the path of the release's etcdctl, unpacked on first use, or raise OperationError."""
    target = UNPACKED / release.store
    if target.exists():
        return target
    try:
        UNPACKED.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=UNPACKED) as folder:
            program = Path(folder, ETCDCTL)
            _unpack(release, program)
            _require_runnable(program, release)
            program.rename(target)
    except OSError as error:
        raise OperationError(f"{release.title} cannot be unpacked: {error}") from None
    return target


def _unpack(release: ReleaseSpec, program: Path) -> None:
    with tempfile.TemporaryFile(dir=program.parent) as copy:
        with _open_archive(release) as source:
            shutil.copyfileobj(source, copy)
        copy.seek(0)
        if hashlib.file_digest(copy, "sha256").hexdigest() != release.sha256:
            raise OperationError(f"{release.title} does not match its checksum")
        copy.seek(0)
        program.write_bytes(_etcdctl_in(copy, release))
    program.chmod(0o755)


def _open_archive(release: ReleaseSpec) -> AbstractContextManager[IO[bytes]]:
    file = Path(release.archive or UPLOADS / release.store)
    return open_url(release.url) if release.url and not file.exists() else file.open("rb")


def _etcdctl_in(file: IO[bytes], release: ReleaseSpec) -> bytes:
    try:
        with tarfile.open(fileobj=file) as archive:
            for entry in archive:
                is_program = entry.isfile() and entry.mode & 0o100
                if is_program and PurePosixPath(entry.name).name == ETCDCTL:
                    return archive.extractfile(entry).read()  # type: ignore[union-attr]  # a file
    except tarfile.TarError:
        pass  # a Debian package
    raise OperationError(f"{release.title} is not a tar archive with etcdctl")


def _require_runnable(program: Path, release: ReleaseSpec) -> None:
    try:
        subprocess.run(
            [program, "version"], capture_output=True, check=True, start_new_session=True
        )
    except (OSError, subprocess.CalledProcessError):
        raise OperationError(
            f"the etcdctl of {release.title} does not run on this machine"
        ) from None


COMMAND = Subcommand(
    name="run-etcdctl",
    group=CommandGroup.PULUMI,
    summary=(
        "run the etcdctl on PATH, or else the one in the release; the stack output `etcdctl` "
        "contains the full command"
    ),
    example="production version",
    options=EtcdctlOptions,
    action=run_etcdctl,
    stack_option=None,
    passes_arguments_on=True,
)
