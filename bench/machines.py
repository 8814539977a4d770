"""Adds, removes, replaces and rebuilds VMs while clients write.

    python -m bench.machines [--output FILE]

Each change is one `pulumi up` of a cluster with three members. The VMs are like those of the dev
stack, but belong to another stack. If an acknowledged write is lost, or if a change causes longer
gaps or more failed writes than bare restarts of the members, the exit code is 1.
"""

import subprocess
import sys
import tempfile
from collections.abc import Collection
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from bench.command import ROUNDS, run_benchmark, time_work
from bench.compare import ChangeFigures
from bench.members import BARE, print_table, worse_changes
from bench.writes import measure_change
from etcd_cluster.components.artifacts.artifacts import file_sha256
from tests.engine.conftest import lab
from tests.engine.helpers.stack import PROJECT, Stack

PREFIX = "etcd-cluster:"
RATE = 2  # writes a second for each client: emulated machines are slow
TIMEOUT = 3600  # seconds for one `pulumi up`


def dev_config() -> dict[str, Any]:
    """The lab's copy of the configuration of the dev stack, under another name."""
    lab("run", "true")  # writes the copy
    declared = yaml.safe_load((PROJECT / ".lab/Pulumi.dev.yaml").read_text())["config"]
    settings = {key.removeprefix(PREFIX): value for key, value in declared.items()}
    return settings | {"name": "machines", "allow": ["even_size"]}


def vm_members(*names: str) -> dict[str, dict[str, Any]]:
    """VMs with these names. Their addresses differ from those of the dev stack."""
    return {
        name: {
            "kind": "libvirt",
            "hypervisor": "lab",
            "address": f"10.77.0.4{name[1:]}",
            "mac": f"52:54:00:77:00:4{name[1:]}",
        }
        for name in names
    }


def other_machines_config(folder: Path) -> dict[str, Any]:
    """A configuration with another image file and larger data disks: every VM is replaced."""
    image = dev_config()["image"]
    other_image = folder / "other.qcow2"
    # Another cluster size, so that the new file has another checksum.
    convert = ["qemu-img", "convert", "-O", "qcow2", "-o", "cluster_size=128k"]
    subprocess.run([*convert, PROJECT / image["source"], other_image], check=True)
    larger = dev_config()["machine"] | {"data_disk": "3GiB"}
    return {
        "image": image | {"source": str(other_image), "sha256": file_sha256(other_image)},
        "machine": larger,
    }


def time_up(stack: Stack, members: dict[str, dict[str, Any]], **more: object) -> float:
    """Configures the members and other keys, and returns the seconds of `pulumi up`."""
    stack.configure({"members": members, **more})
    return time_work(stack.up)


def time_restarts(stack: Stack, names: Collection[str]) -> float:
    """The seconds of a loop that restarts etcd on one VM at a time."""
    enter = ["./lab/run", ".venv/bin/python", "-m", "tests.vm.enter"]
    commands = [[*enter, name, "sudo -n systemctl restart etcd", stack.name] for name in names]
    return time_work(lambda: [subprocess.run(argv, cwd=PROJECT, check=True) for argv in commands])


def measure_all() -> list[ChangeFigures]:
    """Measures one change after the other."""
    three = vm_members("m1", "m2", "m3")
    four = vm_members("m1", "m2", "m3", "m4")
    rebuilt = three | {"m3": three["m3"] | {"rebuild": 1}}
    with tempfile.TemporaryDirectory(prefix="etcd-cluster-bench-") as folder:
        others = other_machines_config(Path(folder))
        stack = Stack("bench-machines", Path(folder), dev_config() | {"members": three})
        stack.timeout = TIMEOUT
        measure = partial(measure_change, rate=RATE)
        up = partial(time_up, stack)
        try:
            stack.up()
            return [
                *(measure(BARE, stack, lambda: time_restarts(stack, three)) for _ in range(ROUNDS)),
                measure("add a VM", stack, lambda: up(four)),
                measure("remove a VM", stack, lambda: up(three), removed={"m4"}),
                measure("replace a VM", stack, lambda: up(rebuilt), removed={"m3"}),
                measure(
                    "rebuild all VMs with larger disks",
                    stack,
                    lambda: up(rebuilt, **others),
                    removed={"m1", "m2", "m3"},
                ),
            ]
        finally:
            stack.remove()


def main() -> int:
    """Runs the benchmark and returns the exit code."""
    return run_benchmark("machines", __doc__, measure_all, print_table, worse_changes)


if __name__ == "__main__":
    sys.exit(main())
