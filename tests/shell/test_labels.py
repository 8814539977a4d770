"""The labels of SELinux."""

import subprocess
from pathlib import Path

import pytest

from etcd_cluster.shell import library

LABELS = Path(library.__file__).with_name("labels.sh")


@pytest.mark.parametrize(("mode", "code"), [("Enforcing", 1), ("Permissive", 0)])
def test_an_error_is_printed_and_stops_where_the_label_matters(tmp_path: Path, mode: str, code: int) -> None:
    for name, text in {
        "restorecon": "echo 'Read-only file system' >&2; exit 255",
        "getenforce": f"echo {mode}",
    }.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    script = f"PATH={tmp_path}; source {LABELS}; restore_labels /opt/etcd"
    done = subprocess.run(["bash", "-euc", script], capture_output=True, text=True)
    assert done.returncode == code
    assert "Read-only file system" in done.stderr
