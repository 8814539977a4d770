"""Replaces the processes that the product starts for VMs: virsh, mkisofs, a shell on a hypervisor, and the plugin."""

import asyncio
import re
import shlex
import shutil
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from contextlib import asynccontextmanager, contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from urllib.parse import urlsplit

import pytest

from etcd_cluster.hypervisors import domains, plugin, preflight
from etcd_cluster.local import processes
from etcd_cluster.project.init.vms import uris
from tests.simulated_libvirt.files import iso_image
from tests.simulated_libvirt.hypervisor import Guests, Hypervisor
from tests.simulated_libvirt.virsh import run_virsh

INSTALLED = ("virsh", "mkisofs", "xsltproc", plugin.PROGRAM)
Current = Callable[[], tuple[Mapping[str, Hypervisor], Guests]]


@contextmanager
def simulated_programs(current: Current) -> Iterator[None]:
    """Simulate every process of `run_detached`. Each asks `current` for the hypervisors by URI, and their guests."""
    real_which = shutil.which

    def which(name: Any, *arguments: Any, **options: Any) -> str | None:
        return f"/simulated/{name}" if name in INSTALLED else real_which(name, *arguments, **options)

    @asynccontextmanager
    async def process(*argv: str, cwd: Path | None = None, **_: object) -> AsyncIterator[object]:
        code, output, errors = _run(argv, cwd or Path(), current)

        async def communicate() -> tuple[bytes, bytes]:
            return output.encode(), errors.encode()

        yield SimpleNamespace(returncode=code, communicate=communicate)

    async def plugin_error(_program: str, _uri: str) -> str:
        return ""  # it connects wherever virsh does

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(shutil, "which", which)
        patch.setattr(processes, "detached_process", process)
        for module in (preflight, uris):
            patch.setattr(module, "plugin_error", plugin_error)
        # The wait for a shutdown sleeps on the clock of the event loop, so its deadline must use that clock too.
        patch.setattr(domains, "time", SimpleNamespace(monotonic=lambda: asyncio.get_running_loop().time()))
        yield


def _run(argv: Sequence[str], folder: Path, current: Current) -> tuple[int, str, str]:
    match argv:
        case ["virsh", *_]:
            return run_virsh(argv, *current())
        case ["mkisofs", "-quiet", "-output", image, "-volid", _, "-joliet", "-rock", *files]:
            (folder / image).write_bytes(iso_image({name: (folder / name).read_text() for name in files}))
            return 0, "", ""
        case ["sh", "-c", line]:
            return _chmod(None, line, current()[0])
        case ["ssh", *_, login, line]:
            return _chmod(login.rpartition("@")[2], line, current()[0])
    raise NotImplementedError(shlex.join(argv))


def _chmod(host: str | None, line: str, hypervisors: Mapping[str, Hypervisor]) -> tuple[int, str, str]:
    """Run the chmod in a shell command on the hypervisor with this host name, or on this machine for None."""
    if not (command := re.search(r"chmod (\d+) (.*?)(;|$)", line)):
        raise NotImplementedError(line)
    for uri, hypervisor in hypervisors.items():
        if urlsplit(uri).hostname == host and hypervisor.is_reachable:
            for path in shlex.split(command[2]):
                hypervisor.volumes[path].mode = command[1]
            return 0, "", ""
    return 255, "", f"ssh: connect to host {host} port 22: No route to host"
