"""Pulumi gets a typed passphrase through a private file."""

import os
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.stack.passphrase import PASSPHRASE_FILE, passphrase_variables


@pytest.mark.parametrize("has_memfd", [True, False], ids=["this Python", "a Python without memfd_create"])
def test_other_processes_read_the_passphrase_from_a_file_without_a_name(monkeypatch, has_memfd) -> None:
    if not has_memfd:
        monkeypatch.delattr(os, "memfd_create", raising=False)
    with passphrase_variables("a sécret") as variables:
        file = Path(variables[PASSPHRASE_FILE])
        assert subprocess.check_output(["cat", file, file]) == "a sécret".encode() * 2
        assert file.stat().st_nlink == 0
    assert not file.exists()
