"""A snapshot reaches a host whole, or not at all. The SSH server and the script are real."""

import asyncio
import hashlib
import random
import tempfile
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.ssh import script
from etcd_cluster.workflows.backups import transfer
from tests.cli.backup_hosts import connections

CONTENT = random.Random(1).randbytes(2 * transfer.PART + 5)  # noqa: S311
SHA256 = hashlib.sha256(CONTENT).hexdigest()


@pytest.fixture
def target(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for place in ("HELD", "LOCK", "ROOT"):
        monkeypatch.setitem(script.PLACES, place, str(tmp_path / place))
    (tmp_path / "ROOT/data").mkdir(parents=True)
    return tmp_path / "ROOT/restore/etcd.db"


def send(content: bytes, target: Path) -> None:
    async def connect_and_send() -> None:
        async with connections() as hosts:
            await transfer.send_snapshot(file, SHA256, "m1", hosts, str(target))

    with tempfile.TemporaryFile(buffering=0) as file:
        file.write(content)
        asyncio.run(connect_and_send())


def test_a_snapshot_of_several_parts_arrives_byte_for_byte(target: Path) -> None:
    send(CONTENT, target)
    assert target.read_bytes() == CONTENT


def test_a_snapshot_that_changes_on_its_way_is_not_kept(target: Path) -> None:
    with pytest.raises(OperationError, match="did not arrive on this host as it was sent"):
        send(CONTENT[::-1], target)
    assert list(target.parent.iterdir()) == []
