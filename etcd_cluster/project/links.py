"""Notices that a project's virtual environment borrows packages from a removed installation."""

import ast
import os
import re
from pathlib import Path

from etcd_cluster.common.invocation import PROGRAM

ENVIRONMENT = Path(".venv")
LINK = "etcd-cluster-installation.pth"
BROKEN = (
    f"this project's {ENVIRONMENT} uses an installation of {PROGRAM} or Python that no "
    f"longer exists.\nIn the project directory, run:\n  {PROGRAM} init --repair"
)


def link_files() -> list[Path]:
    """Return the files with which the project in this folder borrows packages, one per Python."""
    return list(ENVIRONMENT.glob(f"lib/python*/site-packages/{LINK}"))


def is_link_broken() -> bool:
    """Return whether the project in this folder has lost its Python, or the packages of Pulumi."""
    links = link_files()
    if not links:
        return False
    python = Path(os.path.realpath(ENVIRONMENT / "bin/python"))
    is_versioned = re.fullmatch(r"python3\.\d+", python.name)
    usable = [link for link in links if python.name in link.parts or not is_versioned]
    return not (python.exists() and any(map(_finds_pulumi, usable)))


def _finds_pulumi(link: Path) -> bool:
    quoted = re.findall(r"addsitedir\((.+)\)$", link.read_text(), re.MULTILINE)
    folders = [link.parent, *map(ast.literal_eval, quoted)]
    return any(Path(folder, "pulumi").is_dir() for folder in folders)
