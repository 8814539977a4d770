"""Chooses the files of the wheel. Everything else about the package is in pyproject.toml."""

import subprocess
import sys
import tempfile
from pathlib import Path

from setuptools import find_namespace_packages, setup
from setuptools.command.build_py import build_py

LINKS = ("components", "config")


def untracked_files() -> list[str]:
    """Return the untracked files among the sources, or none if git is not available."""
    if not Path(".git").exists():
        return []
    argv = ["git", "ls-files", "-z", "--others", "docs", "etcd_cluster", *LINKS]
    try:
        return subprocess.check_output(argv, text=True).split("\0")[:-1]
    except OSError, subprocess.CalledProcessError:
        return []


class BuildTrackedFiles(build_py):
    """Leaves out what an editor or a merge has left in the checkout."""

    def run(self) -> None:
        """Copy the sources."""
        super().run()
        for name in untracked_files():
            copy = Path(self.build_lib, "etcd_cluster", name.removeprefix("etcd_cluster/"))
            if copy.is_file():
                copy.unlink()


for name in LINKS:
    # Without symbolic links, git writes a file in place of a link. The wheel would lack the folder.
    if not Path("etcd_cluster", name).is_dir():
        sys.exit(
            f"etcd_cluster/{name} is not a symbolic link to ../{name}. "
            "Clone the repository with 'git clone -c core.symlinks=true', and build there"
        )

# setuptools packs all that it finds in build/, also the modules of an earlier version.
with tempfile.TemporaryDirectory() as empty:
    setup(
        packages=[*find_namespace_packages(include=["etcd_cluster*"]), "etcd_cluster.docs"],
        package_dir={"etcd_cluster.docs": "docs"},
        cmdclass={"build_py": BuildTrackedFiles},
        options={"build": {"build_base": empty}},
    )
