"""Reports the state and the last console output of a VM that does not boot."""

import os
import re
import tempfile
from pathlib import Path, PurePosixPath
from urllib.parse import urlsplit

from etcd_cluster.advice.fixes import Fix
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.hypervisors.virsh import HypervisorError, virsh_batch, virsh_line

LOGS = PurePosixPath("/var/log/libvirt/qemu")  # where libvirt may write, also under SELinux
LINES = 15
LONGEST_LINE = 200
HAS_BOOTED = re.compile("systemd|cloud-init|login:")
ESCAPES = re.compile(r"\x1b(\[[0-9;?=]*[A-Za-z]|.)|[\x00-\x08\x0b-\x1f\x7f-\x9f]")


def console_file(uri: str, domain: str) -> str:
    """Return the console log's path on the hypervisor, or "" if libvirt does not run as root."""
    return str(LOGS / _log_name(domain)) if urlsplit(uri).path == "/system" else ""


def _log_name(domain: str) -> str:
    return f"{domain}-console.log"


async def describe_vm(uri: str, domain: str, if_hanging: Fix) -> str:
    """Return a text with the VM's state and last console lines. Do not call it concurrently.

    It ends with `if_hanging` if the guest has not started its services.
    """
    # The libvirt user may not be root, and can then read files only through a storage pool.
    pool = f"etcd-cluster-console-{os.getpid()}"
    state = ("domstate", "--reason", domain)
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder, "console")
        commands = [
            state,
            ("pool-create-as", pool, "dir", "--target", str(LOGS)),
            ("vol-download", "--pool", pool, _log_name(domain), str(copy)),
            ("pool-destroy", pool),  # it deletes no file
        ]
        try:
            state_text = (await virsh_batch(uri, commands)).output(state).strip()
        except HypervisorError as error:
            return f"the state of the VM {domain} cannot be read: {error}"
        console = _read_copy(copy)
    watch = virsh_line(uri, ("console", domain))
    state_and_log = f"the VM {domain} is {state_text}. {console_text(console)}\n"
    text = state_and_log + with_commands("To watch it, run on this machine", watch)
    return text if HAS_BOOTED.search(console or "") else problem_with_fix(text, if_hanging)


def _read_copy(copy: Path) -> str | None:
    return copy.read_text(errors="replace") if copy.exists() else None


def console_text(console: str | None) -> str:
    """Format the last lines of a console log, without terminal control characters."""
    if console is None:
        return "The log of its console cannot be read."
    lines = [line.strip() for line in ESCAPES.sub("", console).split("\n") if line.strip()]
    if not lines:
        return "Its console is empty: the image does not boot, or has no serial console."
    return "\n  ".join(
        ["Its console ends with:", *(line[:LONGEST_LINE] for line in lines[-LINES:])]
    )
