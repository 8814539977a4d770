"""Downloads the Python packages of a bundle with pip."""

import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import metadata
from pathlib import Path

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.common.invocation import PROGRAM
from etcd_cluster.local.progress import print_progress
from etcd_cluster.local.web_trust import authority_files
from etcd_cluster.project import own_package
from etcd_cluster.project.bundle.install import OLDEST_GLIBC, OLDEST_MACOS

PIP = (sys.executable, "-m", "pip")
TOOLS = ("pip", "setuptools", "wheel")  # `pulumi install` always upgrades them
FIRST_MANYLINUX = 5  # the minor version of glibc


def platform_tags(platform: str) -> list[str]:
    """Return the wheel tags for a platform, best first. pip adds older tags only for macOS."""
    system, _, architecture = platform.partition("-")
    if system == "darwin":
        machine = "x86_64" if architecture == "amd64" else "arm64"
        return [f"macosx_{OLDEST_MACOS[0]}_{OLDEST_MACOS[1]}_{machine}"]
    machine = "x86_64" if architecture == "amd64" else "aarch64"
    minors = reversed(range(FIRST_MANYLINUX, OLDEST_GLIBC[1] + 1))
    return [*(f"manylinux_2_{minor}_{machine}" for minor in minors), f"manylinux2014_{machine}"]


def require_other_source(folder: Path, source: str | None) -> None:
    """Raise RefusalError if `source` is inside `folder`/wheels, which `bundle` will empty."""
    wheels = (folder / own_package.WHEEL).parent
    if source and Path(source).expanduser().resolve().is_relative_to(wheels.resolve()):
        raise RefusalError(
            f"--wheels names {source}, which this command would empty.\n"
            "Copy it to a place outside of the bundle, and name the copy."
        )


def fetch_wheels(folder: Path, platform: str, python: str, source: str | None) -> list[str]:
    """Write requirements.txt, download its wheels, and return the paths within the bundle.

    Earlier wheels are deleted, because pip would trust a damaged one. pip's cache avoids a second
    download.
    """
    print_progress("fetching the Python packages")
    own_wheel = folder / own_package.WHEEL
    wheels = own_wheel.parent
    shutil.rmtree(wheels, ignore_errors=True)
    wheels.mkdir()
    own_wheel.write_bytes(own_package.wheel_content())
    (folder / "requirements.txt").write_text(own_package.requirements_text())
    argv = [*PIP, "download", "--disable-pip-version-check"]
    argv += ["--dest", wheels.name, "--only-binary=:all:", f"--python-version={python}"]
    argv += [f"--platform={tag}" for tag in platform_tags(platform)]
    argv += [*_source_options(source), "--requirement", "requirements.txt", *TOOLS]
    with _trust_options() as trust, tempfile.NamedTemporaryFile("w") as constraints:
        constraints.write(_installed_versions())
        constraints.flush()
        pinned = [*argv, *trust, "--constraint", constraints.name]
        code = _run_with_progress(pinned, folder, subprocess.DEVNULL)
        if code != 0:
            print_progress("pip did not get the installed versions. Trying the newest ones")
            code = _run_with_progress([*argv, *trust], folder)
    if code != 0:
        raise OperationError(
            f"pip cannot fetch the packages for Python {python} on {platform}: see above.\n"
            "Run the command again to continue, or name another index or directory with --wheels."
        )
    return ["requirements.txt", *(f"{wheels.name}/{file.name}" for file in wheels.iterdir())]


def _installed_versions() -> str:
    """Return pip constraints that pin each package to the version installed here."""
    names = {one.name for one in metadata.distributions() if one.name}
    pinned = sorted(names - {*TOOLS, PROGRAM})
    return "".join(f"{name}=={metadata.version(name)}\n" for name in pinned)


def _source_options(source: str | None) -> list[str]:
    if not source:
        return []
    if "://" in source:
        return [f"--index-url={source}"]
    return ["--no-index", f"--find-links={Path(source).expanduser().absolute()}"]


@contextmanager
def _trust_options() -> Iterator[list[str]]:
    """Yield pip options to trust this machine's CAs, or none if pip has its own CA setting.

    Before 24.2, pip reads neither the system trust store nor SSL_CERT_FILE.
    """
    files = authority_files()
    if not files or _has_own_authorities():
        yield []
        return
    with tempfile.NamedTemporaryFile() as all_authorities:
        all_authorities.write(b"\n".join(file.read_bytes() for file in files))
        all_authorities.flush()
        yield ["--cert", all_authorities.name]


def _has_own_authorities() -> bool:
    """Return whether the user has told pip which CAs to trust."""
    if os.environ.get("REQUESTS_CA_BUNDLE") or os.environ.get("CURL_CA_BUNDLE"):
        return True
    settings = subprocess.run([*PIP, "config", "list"], capture_output=True, text=True).stdout
    return ".cert=" in settings


def _run_with_progress(argv: list[str], folder: Path, errors: int | None = None) -> int:
    """Run pip, print the name of each package that it downloads once, and return its exit code."""
    printed = set()
    with subprocess.Popen(
        argv, cwd=folder, stdout=subprocess.PIPE, stderr=errors, text=True
    ) as pip:
        for line in pip.stdout or ():
            match line.split():
                case ["Downloading", file, *size] if file.endswith(".whl"):
                    package, version = file.rpartition("/")[2].split("-")[:2]
                    if package not in printed:
                        print_progress(" ".join([" ", package, version, *size]))
                    printed.add(package)
    return pip.returncode
