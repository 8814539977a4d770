"""The virtual environment of a new project."""

import shlex
import site
import subprocess
import sysconfig
import venv
import zipfile
from importlib import metadata
from pathlib import Path

from etcd_cluster.common.invocation import PROGRAM
from etcd_cluster.project.links import BROKEN, LINK

COMMANDS = {PROGRAM: "etcd_cluster.operations", "pip": "pip", "pip3": "pip"}  # and their modules


def create_environment(folder: Path, wheel: Path) -> None:
    """Create a virtual environment in `folder`, and unpack the etcd-cluster `wheel` into it.

    The environment finds all other packages in the current installation, so nothing is downloaded.
    Packages that pip installs into it later take precedence.
    """
    packages = folder / f"lib/python{sysconfig.get_python_version()}/site-packages"
    directories = [one for one in _package_directories() if Path(one) != packages.absolute()]
    lines = [f"import site; site.addsitedir({directory!a})\n" for directory in directories]
    is_lost = "not importlib.util.find_spec('pulumi')"
    # Without the exit, a traceback would follow. Python would catch SystemExit in this file.
    end = f"(print({BROKEN!a}, file=sys.stderr, flush=True), os._exit(1))"
    lines.append(f"import importlib.util, os, sys; {is_lost} and {end}\n")
    # The link comes first. It marks even an unfinished environment as one that may be repaired.
    packages.mkdir(parents=True, exist_ok=True)
    (packages / LINK).write_text("".join(lines))
    venv.EnvBuilder(symlinks=True).create(folder)
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(packages)
    python = shlex.quote(str(folder.absolute() / "bin/python"))
    for name, module in COMMANDS.items():
        command = folder / "bin" / name
        command.write_text(f'#!/bin/sh\nexec {python} -P -m {module} "$@"\n')
        command.chmod(0o755)


def _package_directories() -> list[str]:
    """Return where this installation has its packages, even if it only borrows them."""
    own = [site.getusersitepackages()] if site.ENABLE_USER_SITE else []
    with_pulumi = str(metadata.distribution("pulumi").locate_file(""))
    return list(dict.fromkeys([*own, *site.getsitepackages(), with_pulumi]))


def has_package(environment: Path) -> bool:
    """Return whether the virtual environment can import etcd_cluster."""
    argv = [str(environment / "bin/python"), "-I", "-c", "import etcd_cluster.version"]
    try:
        return subprocess.run(argv, capture_output=True, start_new_session=True).returncode == 0
    except OSError:
        return False
