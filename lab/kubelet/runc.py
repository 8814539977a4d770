#!/usr/bin/python3 -IS
"""runc on a container machine: adapts each new container, then runs the real runc."""

import json
import os
import sys
from pathlib import Path

SHARED = Path("/srv/shared/kubernetes")
LOADER = Path("/lib64/ld-linux-x86-64.so.2")  # programs of conda-forge need it, but no library


def read_only_mount(source: Path, destination: Path) -> dict[str, object]:
    """An entry of `mounts`."""
    places = {"source": str(source), "destination": str(destination)}
    return {**places, "type": "bind", "options": ["bind", "ro"]}


def adapt_container(bundle: Path) -> None:
    """Mounts the programs of the image, and removes what needs controllers of cgroups."""
    file = bundle / "config.json"
    container = json.loads(file.read_text())
    variables = dict(entry.split("=", 1) for entry in container["process"]["env"])
    container["mounts"] += [
        read_only_mount(SHARED / variables["LAB_PROGRAMS"], Path("/usr/local/bin")),
        read_only_mount(LOADER, LOADER),
    ]
    container["process"].pop("oomScoreAdj", None)
    container["linux"].pop("resources", None)
    # A kubelet with controllers chooses this parent.
    container["linux"]["cgroupsPath"] = f"/kubepods/{bundle.name}"
    file.write_text(json.dumps(container))


if __name__ == "__main__":
    arguments = sys.argv[1:]
    if "--bundle" in arguments:
        adapt_container(Path(arguments[arguments.index("--bundle") + 1]))
    # With --rootless, runc goes on if it cannot restrict the devices of a cgroup.
    os.execv(SHARED / "runtime/runc", ["runc", "--rootless=true", *arguments])  # noqa: S606
