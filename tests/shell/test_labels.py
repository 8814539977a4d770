"""The labels of SELinux."""

import subprocess
from pathlib import Path

import pytest

from etcd_cluster.shell import library

LABELS = Path(library.__file__).with_name("labels.sh")


def restore_labels(folder: Path, **programs: str) -> subprocess.CompletedProcess[str]:
    """Runs a script that labels two paths and then goes on, on a host with only these programs."""
    for name, text in programs.items():
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)
    script = 'PATH=$1; source "$2"; restore_labels /etc/hosts "/opt/a b"; echo next'
    return subprocess.run(["bash", "-euc", script, "bash", folder, LABELS], capture_output=True, text=True)


def test_each_path_gets_its_label_and_the_output_of_the_script_stays_clean(tmp_path: Path) -> None:
    restorecon = 'printf "%s\\n" "$@" >"$0.paths"; echo Relabeled'
    done = restore_labels(tmp_path, restorecon=restorecon, getenforce="echo Enforcing")
    assert (tmp_path / "restorecon.paths").read_text().splitlines() == ["/etc/hosts", "/opt/a b"]
    assert (done.returncode, done.stdout, done.stderr) == (0, "next\n", "")


def test_a_host_without_selinux_gets_no_error(tmp_path: Path) -> None:
    done = restore_labels(tmp_path)
    assert (done.returncode, done.stdout, done.stderr) == (0, "next\n", "")


@pytest.mark.parametrize(("mode", "code", "output"), [("Enforcing", 1, ""), ("Permissive", 0, "next\n")])
def test_an_error_is_printed_and_stops_where_the_label_matters(
    tmp_path: Path, mode: str, code: int, output: str
) -> None:
    done = restore_labels(tmp_path, restorecon='echo "$1 is read-only" >&2; exit 255', getenforce=f"echo {mode}")
    assert (done.returncode, done.stdout, done.stderr) == (code, output, "/etc/hosts is read-only\n")
