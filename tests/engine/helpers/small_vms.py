"""VMs that start in a second, because their image has only a boot sector."""

import subprocess
from pathlib import Path

from tests.engine.helpers.workstations import LOCAL

LAST_WORDS = "This disk has no system"
ONE_VM = f"etcd-cluster init {LOCAL} --members 1"


def write_image(folder: Path) -> Path:
    """Its boot sector writes a line to the serial port, and halts."""
    port, halt = b"\xba\xf8\x03", b"\xfa\xf4"  # mov dx, 0x3f8; and cli, hlt
    writes = b"".join(bytes([0xB0, letter, 0xEE]) for letter in f"{LAST_WORDS}\n".encode())  # mov al; out dx, al
    (folder / "raw").write_bytes(((port + writes + halt).ljust(510, b"\0") + b"\x55\xaa").ljust(1 << 20, b"\0"))
    subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", "qcow2", "raw", "image"], cwd=folder, check=True)
    return folder / "image"


def make_small(config: dict) -> None:
    config["machine"] |= {"memory": "64MiB"}
    config["allow"] = ["small_memory", "no_backups", "one_hypervisor"]
    config["limits"] = {"boot": "1s", "connect": "1s"}
