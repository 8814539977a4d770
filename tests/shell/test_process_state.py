"""The limits and stalls of a process. The lab's containers have no controller for memory or threads."""

import subprocess
from pathlib import Path

import pytest

LIBRARY = Path(__file__).parents[2] / "etcd_cluster/shell/process_state.sh"


def printed(command: str) -> str:
    script = f"set -euo pipefail; source {LIBRARY}; {command}"
    return subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize(
    ("used", "limit", "is_reached"), [("90", "100", True), ("89", "100", False), ("9", "max", False), ("", "", False)]
)
def test_a_limit_is_named_when_nine_tenths_are_used(used: str, limit: str, is_reached: bool) -> None:
    expected = f"it has {used} threads, and its limit is {limit}\n"
    assert printed(f"print_limit threads '{used}' '{limit}'") == (expected if is_reached else "")


def test_only_a_long_wait_for_a_resource_is_named(tmp_path: Path) -> None:
    for resource, percent in {"io": "87.50", "cpu": "3.00"}.items():
        (tmp_path / f"{resource}.pressure").write_text(f"some avg10={percent} avg60=0.00\nfull avg10=99.00\n")
    assert printed(f"print_stalls {tmp_path}") == "it has waited for io during 87% of the last 10 s\n"
