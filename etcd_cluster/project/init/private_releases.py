"""Copies releases that only this user can access into the project, so colleagues can use them."""

from copy import deepcopy
from pathlib import Path

from etcd_cluster.project.init.members import Keys
from etcd_cluster.project.init.software import BUNDLED, PROJECT_RELEASES


def with_copied_releases(config: Keys) -> tuple[Keys, dict[Path, bytes]]:
    """Return `config` changed to use copies of its release archives inside the project.

    Also return the content of the copies that the caller must still write, by path. Only etcd and
    restic archives in the home directory or in an installed offline bundle are copied.
    """
    config = deepcopy(config)
    missing = {}
    for source in (config["release"], config.get("backup", {}).get("restic", {})):
        archive = Path(source.get("archive", ""))
        if not (archive.is_relative_to(Path.home()) or archive.is_relative_to(BUNDLED)):
            continue
        copy = PROJECT_RELEASES / archive.name
        content = archive.read_bytes()
        if not copy.exists():
            missing[copy] = content
        elif copy.read_bytes() != content:  # it may be the release of another stack
            continue
        source["archive"] = str(copy)
    return config, missing
