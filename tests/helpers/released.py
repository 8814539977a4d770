"""The programs of earlier releases, from the git history."""

import subprocess
from pathlib import Path

from tests.helpers.needs import require_programs, skip_outside_ci

PROJECT = Path(__file__).parents[2]
V0_1_0 = "39062f2b1b98ac571926743bedba7cf402132d39"
V0_2_0 = "247e86da70db7081ff897b66886fec6d16dc615c"
V0_3_0 = "45237a2c4708377af04e4acf9e3408a17ba3cd1b"
V0_4_0 = "29bbbdb90b9486a1ed072447a2699c148e1659b8"
V0_5_0 = "34b6f3e7c4916f3f9c7714dd79a78ecdf24c3fd9"
V0_6_0 = "bac8b31c09292f84942a6e4b4244cf4b6c3afe76"
V0_7_0 = "02f0764ea4e3c9df688205300aed9947bcd2c61c"
V0_8_0 = "a20ed8e7bc2d159c78dbc146719010a8e3328233"
V0_9_0 = "2c761e1d473eafb2e703c0ee55044e8539bf85af"
V0_10_0 = "8c648201ee644936a1d0ccc2d90e4342bb665906"
VERSIONS = {
    V0_1_0: "0.1.0",
    V0_2_0: "0.2.0",
    V0_3_0: "0.3.0",
    V0_4_0: "0.4.0",
    V0_5_0: "0.5.0",
    V0_6_0: "0.6.0",
    V0_7_0: "0.7.0",
    V0_8_0: "0.8.0",
    V0_9_0: "0.9.0",
    V0_10_0: "0.10.0",
}


def checkout(folder: Path, commit: str = V0_1_0) -> Path:
    """Extracts a release into the folder. It shares .venv and .cache with the current program."""
    require_programs("git")
    if subprocess.run(["git", "cat-file", "-e", commit], cwd=PROJECT, capture_output=True).returncode != 0:
        skip_outside_ci("needs earlier releases from the git history, which only a full clone has")
    archive = subprocess.run(["git", "archive", commit], cwd=PROJECT, capture_output=True, check=True).stdout
    subprocess.run(["tar", "--extract", "--directory", folder], input=archive, check=True)
    for shared in (".venv", ".cache"):
        (folder / shared).symlink_to(PROJECT / shared)
    return folder
