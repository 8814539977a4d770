"""The compressed script of `install`."""

import subprocess
import zlib
from pathlib import Path

import pytest

from etcd_cluster.components.remote.shell_input import readable_input, shell_input

SCRIPT = "echo one\n" * 50 + "cat"


def run(stdin: str, path: str = "/usr/bin:/bin") -> subprocess.CompletedProcess[str]:
    return subprocess.run(["/bin/bash", "-s"], input=stdin, capture_output=True, text=True, env={"PATH": path})


def test_the_script_reads_the_input_behind_it() -> None:
    assert run(shell_input(SCRIPT, "data\n")).stdout == "one\n" * 50 + "data\n"


def test_an_incomplete_script_does_nothing_and_fails() -> None:
    done = run(shell_input(SCRIPT, "")[:-9])
    assert (done.returncode, done.stdout) == (1, "")


def test_a_host_without_gzip_is_an_error(tmp_path: Path) -> None:
    for program in ("bash", "head", "base64"):
        (tmp_path / program).symlink_to(f"/usr/bin/{program}")
    done = run(shell_input(SCRIPT, ""), str(tmp_path))
    assert done.returncode == 127
    assert "gzip: command not found" in done.stderr


def test_another_zlib_changes_the_input_only_if_the_script_changes(monkeypatch: pytest.MonkeyPatch) -> None:
    recorded, compress = shell_input(SCRIPT, "data"), zlib.compress
    monkeypatch.setattr(zlib, "compress", lambda data, level, wbits: compress(data, level - 9, wbits))
    assert shell_input(SCRIPT, "data") != recorded
    assert shell_input(SCRIPT, "data", recorded) == recorded
    assert readable_input(shell_input(SCRIPT, "other data", recorded)) == f"{SCRIPT}\nother data"
    assert readable_input(shell_input("other script", "data", recorded)) == "other script\ndata"


def test_the_input_of_an_earlier_release_is_readable_already() -> None:
    previous = """exec bash --norc -c 'eval "$(head -c 8)"' bash "$@"\n{\ncat\n}\ndata"""
    assert readable_input(previous) == previous
    assert shell_input("cat", "data", previous) == shell_input("cat", "data")
