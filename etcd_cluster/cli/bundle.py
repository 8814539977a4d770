"""`bundle`: collects everything that a site without internet access needs in one folder."""

import re
import shlex
from argparse import ArgumentParser, ArgumentTypeError
from dataclasses import dataclass
from pathlib import Path

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.common.command import Answer
from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.common.units import size_text
from etcd_cluster.config.types import WEB_URL
from etcd_cluster.project.bundle.folder import INSTALLER, BundleRequest, write_bundle
from etcd_cluster.project.bundle.install import ARCHITECTURES, own_platform, own_python
from etcd_cluster.project.init.software import ETCD_VERSION, RESTIC_VERSION

PLATFORMS = ("linux-amd64", "linux-arm64", "darwin-amd64", "darwin-arm64")
OLDEST_PYTHON = 15  # the minor version of Python 3
RELEASE = "VERSION|FILE|DIRECTORY|URL"
MIRROR = "DIRECTORY|URL"
DEFAULT_FOLDER = "etcd-cluster-bundle"


@dataclass(frozen=True, kw_only=True)
class BundleOptions(BundleRequest):
    """The options of `bundle`."""

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the folder argument, and the options for target machines and download sources."""
        folder = "a new folder, or the folder of an interrupted run (default: %(default)s)"
        parser.add_argument(
            "folder",
            nargs="?",
            type=Path,
            default=DEFAULT_FOLDER,
            metavar="FOLDER",
            help=folder,
        )
        platform = f"where Pulumi will run: {', '.join(PLATFORMS)} (default: this machine's)"
        parser.add_argument(
            "--platform", type=_parse_platform, default=own_platform(), help=platform
        )
        python = "the version of Python on that machine (default: this machine's)"
        parser.add_argument(
            "--python", type=_parse_python, default=own_python(), metavar="VERSION", help=python
        )
        hosts = "the architecture of the members' hosts (default: %(default)s)"
        parser.add_argument(
            "--hosts", type=_architecture, choices=("amd64", "arm64"), default="amd64", help=hosts
        )
        release = f"the release of etcd, with SHA256SUMS next to it (default: {ETCD_VERSION})"
        parser.add_argument("--release", type=str.strip, metavar=RELEASE, help=release)
        restic = f"the release of restic, in the same way (default: {RESTIC_VERSION})"
        parser.add_argument("--restic", type=str.strip, metavar=RELEASE, help=restic)
        pulumi = "where Pulumi, its checksums and its plugins are (default: their releases)"
        parser.add_argument("--pulumi", type=_parse_mirror, metavar=MIRROR, help=pulumi)
        wheels = "a directory of wheels, or a package index (default: pip's index)"
        parser.add_argument("--wheels", type=_parse_mirror, metavar=MIRROR, help=wheels)
        parser.add_argument("--json", action="store_true", help="print JSON")


def _architecture(text: str) -> str:
    name = text.strip().lower().replace("-", "_")
    return ARCHITECTURES.get(name, name)


def _parse_platform(text: str) -> str:
    """Normalize a platform such as "Linux x86_64" to "linux-amd64", or raise ArgumentTypeError."""
    system, *rest = re.split(r"[-_/\s]+", text.strip().lower(), maxsplit=1)
    platform = f"{system.replace('macos', 'darwin')}-{_architecture(''.join(rest))}"
    if platform not in PLATFORMS:
        raise ArgumentTypeError(f"'{text}' is not one of {', '.join(PLATFORMS)}")
    return platform


def _parse_python(text: str) -> str:
    version = re.fullmatch(r"(?:python\s*)?3\.([0-9]+)(?:\.[0-9]+)?", text.strip().lower())
    if not version or int(version[1]) < OLDEST_PYTHON:
        raise ArgumentTypeError(f"'{text}' is not Python 3.{OLDEST_PYTHON} or later")
    return f"3.{int(version[1])}"


def _parse_mirror(text: str) -> str:
    place = text.strip()
    if "://" in place and not re.fullmatch(WEB_URL, place):
        raise ArgumentTypeError("write an http or https URL without spaces and without a password")
    if "://" not in place and not Path(place).expanduser().is_dir():
        raise ArgumentTypeError(f"{place} is neither a directory nor a URL")
    return place


def make_bundle(options: BundleOptions, _stdin: str) -> Answer:
    """Write the bundle, and return a summary with the command that installs it."""
    folder = options.folder
    try:
        checksums = write_bundle(options)
    except OSError as error:
        raise OperationError(
            f"{error.filename or folder}: {error.strerror}.\nFix this, then run the command again."
        ) from None
    size = sum((folder / name).stat().st_size for name in checksums)
    install = shlex.join([f"python{options.python}", f"{folder.resolve().name}/{INSTALLER}"])
    if options.json:
        content = {
            "folder": str(folder),
            "platform": options.platform,
            "python": options.python,
            "hosts": options.hosts,
            "bytes": size,
            "files": checksums,
            "next": [install],
        }
        return Answer.of_json(content)
    text = (
        f"The bundle is in {folder}: {len(checksums)} files, {size_text(size)}.\n"
        f"It is for {options.platform} with Python {options.python}, "
        f"and hosts with {options.hosts}.\n"
        f"Copy the folder to the site, and run this there:\n  {install}"
    )
    return Answer(wrap_text(text))


COMMAND = Subcommand(
    name="bundle",
    group=CommandGroup.CREATE,
    summary="collect this tool, Pulumi, etcd and restic for a site without internet",
    example="--platform linux-amd64 --python 3.15",
    changes=Scope.LOCAL_FILES,
    options=BundleOptions,
    action=make_bundle,
    stack_option=None,
)
