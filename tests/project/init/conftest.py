"""A user with an own home directory, in an empty folder."""

from pathlib import Path

import pytest


@pytest.fixture(autouse=True)
def ssh_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder ~/.ssh."""
    (tmp_path / ".ssh").mkdir()
    (tmp_path / "etcd").mkdir()
    monkeypatch.chdir(tmp_path / "etcd")
    monkeypatch.setenv("HOME", str(tmp_path))
    for name in ("STACK", "CREDENTIALS_PATH", "BACKEND_URL", "ACCESS_TOKEN", "CONFIG_PASSPHRASE_FILE"):
        monkeypatch.delenv(f"PULUMI_{name}", raising=False)
    monkeypatch.setenv("PULUMI_HOME", str(tmp_path / ".pulumi"))
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)
    monkeypatch.setenv("PULUMI_CONFIG_PASSPHRASE", "test")
    return tmp_path / ".ssh"
