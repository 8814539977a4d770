"""The files in .recovery/ on the operator's machine."""

import asyncio
from collections.abc import AsyncGenerator
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.stack.recovery_files import save_snapshot


async def parts() -> AsyncGenerator[bytes]:
    yield b"pages"


def test_a_snapshot_whose_folder_cannot_be_created_is_an_error_with_its_path(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path(".recovery").touch()
    with pytest.raises(OperationError, match=r"^\.recovery/s/c\.db cannot be written on this machine"):
        asyncio.run(save_snapshot(Path(".recovery/s/c.db"), parts()))
