"""Measures a phase of `make up`: seconds, SSH connections, and the memory of Pulumi's engine."""

import os
import statistics
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from bench.connections import Counter
from bench.memory import Peak

TAIL = 30  # lines of a failed phase's log


class PhaseFailedError(Exception):
    """A phase failed. The message has the end of its log."""


@dataclass(frozen=True)
class PhaseFigures:
    """The figures of all runs of a phase."""

    phase: str
    seconds: list[float]  # of each run
    connections: int  # of the last run
    peak_mib: int  # the highest of all runs

    @property
    def median(self) -> float:
        """The median of the seconds."""
        return statistics.median(self.seconds)


class Checkout:
    """A clone of the project. `caches` is a folder for downloads and compiled files, if set."""

    def __init__(self, path: Path, *, caches: Path | None) -> None:
        self.path = path
        self.environment = dict(os.environ)
        if caches:
            # With -modcacherw, the cache of modules can be deleted.
            go_flags = f"{os.environ.get('GOFLAGS', '')} -modcacherw".strip()
            self.environment |= {
                "GOCACHE": str(caches / "go-build"),
                "GOMODCACHE": str(caches / "go-mod"),
                "GOFLAGS": go_flags,
                "PIP_CACHE_DIR": str(caches / "pip"),
            }

    def run(self, phase: str, argv: list[str], *, times: int = 1) -> PhaseFigures:
        """Runs a command `times` times and measures it; PhaseFailedError if it fails."""
        sys.stderr.write(f"{phase} ...\n")
        counter = Counter(self.path)
        seconds = []
        peak = 0
        for _ in range(times):
            before = counter.read()
            start = time.monotonic()
            peak = max(peak, self._run_once(phase, argv))
            seconds.append(round(time.monotonic() - start, 2))
            connections = counter.read() - before
        return PhaseFigures(phase, seconds, connections, peak)

    def _run_once(self, phase: str, argv: list[str]) -> int:
        process = subprocess.Popen(
            argv,
            cwd=self.path,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        with Peak(process.pid) as peak:
            text, _ = process.communicate()
        if process.returncode:
            last = "\n".join(text.splitlines()[-TAIL:])
            raise PhaseFailedError(f"{phase} failed with exit code {process.returncode}:\n{last}")
        return peak.mib
