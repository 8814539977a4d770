"""A PATH on which some programs are missing."""

from pathlib import Path


def path_without(folder: Path, *missing: str) -> str:
    """A new folder with links to all other programs of this machine."""
    folder.mkdir()
    programs = {path.name: path for place in ("/usr/sbin", "/usr/bin") for path in Path(place).iterdir()}
    for name in programs.keys() - set(missing):
        (folder / name).symlink_to(programs[name])
    return str(folder)
