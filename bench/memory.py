"""Measures the memory of Pulumi and the CPU time of this program while a command runs."""

import os
import threading
from pathlib import Path
from types import TracebackType

PAUSE = 0.1  # seconds between two measurements
PAGES_PER_MIB = 256
OF_THE_ENGINE = ("pulumi", "pulumi-language", "pulumi-resource")


class Peak:
    """The highest resident memory of the engine and its plugins together, below a process."""

    def __init__(self, pid: int) -> None:
        self.pid = pid
        self.mib = 0
        self._own_ticks: dict[int, int] = {}
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._watch)

    def __enter__(self) -> Peak:
        self._thread.start()
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._over.set()
        self._thread.join()

    @property
    def own_cpu(self) -> float:
        """The CPU seconds of the Python processes."""
        return sum(self._own_ticks.values()) / os.sysconf("SC_CLK_TCK")

    def _watch(self) -> None:
        while not self._over.wait(PAUSE):
            tree = _process_tree(self.pid)
            self.mib = max(self.mib, sum(map(_resident_mib, filter(_is_engine_or_plugin, tree))))
            for pid in tree:
                name, _, rest = _read(Path(f"/proc/{pid}/stat")).rpartition(")")
                if name.partition("(")[2].startswith(("python", "etcd-cluster")):
                    self._own_ticks[pid] = sum(map(int, rest.split()[11:13]))


def _process_tree(root: int) -> list[int]:
    children: dict[int, list[int]] = {}
    for entry in Path("/proc").iterdir():
        if not entry.name.isdigit():
            continue
        if stat := _read(entry / "stat"):
            parent = int(stat.rpartition(")")[2].split()[1])
            children.setdefault(parent, []).append(int(entry.name))
    tree = [root]
    for pid in tree:
        tree += children.get(pid, [])
    return tree


def _is_engine_or_plugin(pid: int) -> bool:
    argv = _read(Path(f"/proc/{pid}/cmdline")).split("\0")
    return any(Path(argument).name.startswith(OF_THE_ENGINE) for argument in argv[:3])


def _resident_mib(pid: int) -> int:
    fields = _read(Path(f"/proc/{pid}/statm")).split()
    return int(fields[1]) // PAGES_PER_MIB if fields else 0


def _read(path: Path) -> str:
    """The text of a file in /proc. Empty if the process has ended."""
    try:
        return path.read_text()
    except OSError:
        return ""
