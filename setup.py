"""Finds the packages of the wheel. Everything else about the package is in pyproject.toml."""

import sys
from pathlib import Path

from setuptools import find_namespace_packages, setup

LINKS = ("components", "config")

for name in LINKS:
    # Without symbolic links, git writes a file in place of a link. The wheel would lack the folder.
    if not Path("etcd_cluster", name).is_dir():
        sys.exit(
            f"etcd_cluster/{name} is not a symbolic link to ../{name}. "
            "Clone the repository with 'git clone -c core.symlinks=true', and build there"
        )

setup(
    packages=[*find_namespace_packages(include=["etcd_cluster*"]), "etcd_cluster.docs"],
    package_dir={"etcd_cluster.docs": "docs"},
)
