"""The program of the first release, from the git history."""

import subprocess
from pathlib import Path

PROJECT = Path(__file__).parents[1]
COMMIT = "39062f2b1b98ac571926743bedba7cf402132d39"


def checkout(folder: Path) -> Path:
    """Extracts the first release into the folder. It shares .venv and .cache with the current program."""
    archive = subprocess.run(["git", "archive", COMMIT], cwd=PROJECT, capture_output=True, check=True).stdout
    subprocess.run(["tar", "--extract", "--directory", folder], input=archive, check=True)
    for shared in (".venv", ".cache"):
        (folder / shared).symlink_to(PROJECT / shared)
    return folder
