"""Finds an etcdctl that runs on this machine, and starts it."""

import hashlib
import json
import os
import shutil
import subprocess
import tarfile
import tempfile
import zlib
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path, PurePosixPath
from typing import IO, NoReturn

from pydantic import ValidationError

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.config.files import LocalFiles
from etcd_cluster.config.parse import release_spec
from etcd_cluster.config.release import ReleaseSource
from etcd_cluster.config.spec import ReleaseSpec
from etcd_cluster.config.spelling import normalize_mapping
from etcd_cluster.config.values import Values
from etcd_cluster.local.downloads import open_url
from etcd_cluster.stack.current_config import read_without_secrets

ETCDCTL = "etcdctl"
UNPACKED = Path(".cache/etcdctl")
UPLOADS = Path(".cache/uploads")  # where `pulumi up` caches downloaded releases
PROXIES = ("https_proxy", "HTTPS_PROXY")  # the download needs them, but etcdctl must not use them
API = "ETCDCTL_API"
INSTALL = (
    "Install etcdctl on this machine, in a directory on PATH. It is in every release at "
    "https://github.com/etcd-io/etcd/releases, and in the Debian package etcd-client."
)


def find_etcdctl(stack: str, applied: Values | None = None) -> str:
    """Return the etcdctl on PATH, or else that of the stack's release, or raise OperationError.

    The release is read from `applied`, the configuration of the last run, or from the stack file.
    """
    try:
        return shutil.which(ETCDCTL) or str(_etcdctl_of(_read_release(stack, applied)))
    except OperationError as error:
        raise OperationError(
            paragraphs([f"etcdctl is not on PATH, and {error}", INSTALL])
        ) from None


def exec_etcdctl(binary: str, arguments: list[str], variables: Mapping[str, str]) -> NoReturn:
    """Replace this process with etcdctl, which gets `variables` but uses API v3 and no proxy."""
    with _environment_of(binary, variables) as environment:
        os.execve(binary, [ETCDCTL, *arguments], environment)  # noqa: S606


def read_etcdctl(binary: str, arguments: list[str]) -> bytes:
    """Run etcdctl without the user's ETCDCTL_ variables, and return its output even if it fails."""
    variables = {name: value for name, value in os.environ.items() if "ETCDCTL_" not in name}
    with _environment_of(binary, variables) as environment:
        return _output_of([binary, *arguments], environment)


@contextmanager
def _environment_of(binary: str, variables: Mapping[str, str]) -> Iterator[dict[str, str]]:
    """Yield the environment for starting etcdctl, and raise OperationError if it cannot start."""
    environment = {name: variables[name] for name in variables.keys() - {*PROXIES, API}}
    try:
        # Up to 3.3, the default is API v2. From 3.6 on, the variable causes a warning.
        version = _output_of([binary, "--version"], environment)
        yield environment | ({API: "3"} if b"API version: 2" in version else {})
    except OSError as error:
        problem = f"{binary} cannot start: {error.strerror}"
        raise OperationError(paragraphs([problem, INSTALL])) from None


def _output_of(argv: list[str], environment: Mapping[str, str]) -> bytes:
    return subprocess.run(
        argv, env=environment, input=b"", capture_output=True, start_new_session=True
    ).stdout


def _read_release(stack: str, applied: Values | None) -> ReleaseSpec:
    if applied:
        configured: object = _release_keys(applied)
    else:
        configured = read_without_secrets(stack, may_be_other_stack=False).get("release")
    keys = normalize_mapping(configured, ReleaseSource) if isinstance(configured, dict) else {}
    try:
        return release_spec(ReleaseSource.model_validate_json(json.dumps(keys)), LocalFiles())
    except ValidationError:
        raise OperationError(f"the configuration of {stack} shows no release") from None


def _release_keys(applied: Values) -> dict[str | int, str]:
    keys = {path[1]: one.text for path, one in applied.items() if path[0] == "release" and one.text}
    if "directory" in keys:
        del keys["sha256"]  # the record contains a short digest of all binaries here
    return keys


def _etcdctl_of(release: ReleaseSpec) -> Path:
    """Return the path of the release's etcdctl, unpacked on first use, or raise OperationError."""
    if release.directory:
        return Path(release.etcdctl)
    target = UNPACKED / release.directory_name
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
    file = Path(release.archive or UPLOADS / release.directory_name)
    return open_url(release.url) if release.url and not file.exists() else file.open("rb")


def _etcdctl_in(file: IO[bytes], release: ReleaseSpec) -> bytes:
    try:
        with tarfile.open(fileobj=file) as archive:
            for entry in archive:
                is_program = entry.isfile() and entry.mode & 0o100
                if is_program and PurePosixPath(entry.name).name == ETCDCTL:
                    return archive.extractfile(entry).read()  # type: ignore[union-attr]  # a file
    except tarfile.TarError, EOFError, zlib.error:
        pass  # a Debian package, or a damaged archive
    raise OperationError(f"{release.title} is not a tar archive with etcdctl")


def _require_runnable(program: Path, release: ReleaseSpec) -> None:
    try:
        subprocess.run(
            [program, "version"], capture_output=True, check=True, start_new_session=True
        )
    except OSError, subprocess.CalledProcessError:
        raise OperationError(
            f"the etcdctl of {release.title} does not run on this machine"
        ) from None
