"""Measures each phase of `make up` on this machine.

    python -m bench.dev [--warm-only] [--output FILE]

The benchmark uses a clone of the last commit. The cold run starts with empty caches. This checkout,
its lab and its caches are not changed. If a phase fails, the exit code is 1, and the end of its log
is printed.
"""

import argparse
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from rich.table import Table

from bench.console import CONSOLE
from bench.keep import store_figures
from bench.phase import Checkout, PhaseFailedError, PhaseFigures

PROJECT = Path(__file__).parents[1]
UP = (
    ("python environment", ["make", "venv"]),
    ("toolchain", ["./toolchain/ensure"]),
    ("etcd release", ["./lab/release"]),
    ("image", ["./lab/image"]),
    ("lab", ["./lab/up"]),
    ("pulumi up", ["./lab/stack", "up"]),
)
PULUMI = ["./lab/run", "pulumi", "--non-interactive"]
WITHOUT_CHANGES = (
    ("no-op up", [*PULUMI, "up", "--yes", "--skip-preview", "--expect-no-changes"]),
    ("preview", [*PULUMI, "preview", "--expect-no-changes"]),
)
REPEATED = 5


def measure(checkout: Checkout, temperature: str) -> list[PhaseFigures]:
    """Measures one `make up`, and runs without changes after it. Removes the lab at the end."""
    try:
        figures = [checkout.run(f"{temperature}: {name}", argv) for name, argv in UP]
        figures += [checkout.run(name, argv, times=REPEATED) for name, argv in WITHOUT_CHANGES]
    finally:
        checkout.run("down", ["make", "down"])
    return figures


def print_table(figures: list[PhaseFigures]) -> None:
    """Prints the figures as a table."""
    table = Table(
        "phase",
        "seconds",
        "min to max",
        "SSH connections",
        "peak memory of Pulumi and plugins, MiB",
    )
    for phase in figures:
        spread = ""
        if len(phase.seconds) > 1:
            spread = f"{min(phase.seconds):.1f} to {max(phase.seconds):.1f}"
        connections = str(phase.connections or "")
        memory = str(phase.peak_mib or "")
        table.add_row(phase.phase, f"{phase.median:.1f}", spread, connections, memory)
    CONSOLE.print(table)


def main() -> int:
    """Runs the benchmark and returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m bench.dev", description=__doc__)
    parser.add_argument(
        "--warm-only",
        action="store_true",
        help="skip the cold run, and copy the caches of this checkout",
    )
    parser.add_argument(
        "--output",
        type=Path,
        default=PROJECT / ".cache" / "bench.json",
        help="file for the figures, as JSON",
    )
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="etcd-cluster-bench-") as folder:
        clone = Path(folder) / "checkout"
        subprocess.run(["git", "clone", "--quiet", PROJECT, clone], check=True)
        if arguments.warm_only:
            shutil.copytree(PROJECT / ".cache", clone / ".cache", symlinks=True)
        try:
            if arguments.warm_only:
                figures = measure(Checkout(clone, caches=None), "warm")
            else:
                checkout = Checkout(clone, caches=Path(folder))
                figures = measure(checkout, "cold") + measure(checkout, "warm")
        except PhaseFailedError as error:
            sys.stderr.write(f"{error}\n")
            return 1
    print_table(figures)
    store_figures(figures, arguments.output)
    return 0


if __name__ == "__main__":
    sys.exit(main())
