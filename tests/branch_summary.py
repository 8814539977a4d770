"""Prints the share of branches that have run in each package: the last step of `make coverage`."""

import json
import sys
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import Any


def package_of(file: str) -> str:
    """Return the package of a source file. Its subpackages count as part of it."""
    folders = Path(file).parent.parts
    return "/".join(folders[:2] if folders[0] == "etcd_cluster" else folders[:1])


def summary_lines(files: Mapping[str, Any]) -> list[str]:
    """Return a table with one row for each package, from the `files` of coverage.py's JSON report."""
    branches, covered = Counter(), Counter()
    for file, report in sorted(files.items()):
        branches[package_of(file)] += report["summary"]["num_branches"]
        covered[package_of(file)] += report["summary"]["covered_branches"]
    rows = [_row(package, count, covered[package]) for package, count in branches.items() if count]
    return [f"{'package':<28}branches  missing      run", *rows, _row("total", branches.total(), covered.total())]


def _row(name: str, branches: int, covered: int) -> str:
    return f"{name:<28}{branches:>8}{branches - covered:>9}{100 * covered / branches:>7.1f} %"


if __name__ == "__main__":
    folder = Path(sys.argv[1])
    lines = summary_lines(json.loads((folder / "report.json").read_text())["files"])
    lines += [
        "",
        f"To see the missing branches, open {folder}/html/index.html, or run:",
        "  .venv/bin/coverage report --show-missing --skip-covered --include 'etcd_cluster/apply/*'",
    ]
    print(*lines, sep="\n")  # noqa: T201
