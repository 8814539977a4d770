"""A Python environment with the oldest packages that pyproject.toml allows."""

import subprocess
import sys
from pathlib import Path

PROJECT = Path(__file__).parents[2]


def oldest_environment(folder: Path) -> Path:
    """Creates it as .venv in this folder."""
    uv = [sys.executable, "-m", "uv", "--quiet"]
    install = [
        "pip",
        "install",
        "--python",
        ".venv",
        "--require-hashes",
        "-r",
        PROJECT / "tests/requirements-oldest.txt",
    ]
    for arguments in (["venv", "--seed", "--python", sys.executable, ".venv"], install):
        subprocess.run([*uv, *arguments], cwd=folder, check=True)
    return folder / ".venv"
