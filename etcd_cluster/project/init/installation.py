"""The virtual environment of a new project."""

import shlex
import site
import subprocess
import sysconfig
import venv
import zipfile
from pathlib import Path

from etcd_cluster.common.invocation import PROGRAM
from etcd_cluster.project.links import BROKEN, LINK

COMMANDS = {PROGRAM: "etcd_cluster.operations", "pip": "pip", "pip3": "pip"}  # and their modules


def create_environment(folder: Path, wheel: Path) -> None:
    """Create a virtual environment in `folder`, and unpack the etcd-cluster `wheel` into it.

    The environment finds all other packages in the current installation, so nothing is downloaded.
    Packages that pip installs into it later take precedence.
    """
    venv.EnvBuilder(symlinks=True).create(folder)
    directories = site.getsitepackages()
    if site.ENABLE_USER_SITE:
        directories.insert(0, site.getusersitepackages())
    packages = folder / f"lib/python{sysconfig.get_python_version()}/site-packages"
    lines = [f"import site; site.addsitedir({directory!a})\n" for directory in directories]
    is_lost = "not importlib.util.find_spec('pulumi')"
    lines.append(f"import importlib.util, sys; {is_lost} and print({BROKEN!a}, file=sys.stderr)\n")
    (packages / LINK).write_text("".join(lines))
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(packages)
    python = shlex.quote(str(folder.absolute() / "bin/python"))
    for name, module in COMMANDS.items():
        command = folder / "bin" / name
        command.write_text(f'#!/bin/sh\nexec {python} -P -m {module} "$@"\n')
        command.chmod(0o755)


def has_package(environment: Path) -> bool:
    """Return whether the virtual environment can import etcd_cluster."""
    argv = [str(environment / "bin/python"), "-I", "-c", "import etcd_cluster.version"]
    try:
        return subprocess.run(argv, capture_output=True, start_new_session=True).returncode == 0
    except OSError:
        return False
