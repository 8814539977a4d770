"""Requests that etcd rejects for their size are split, until only a single value is left."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.ssh.key_store import TooLargeError
from etcd_cluster.state.keys import KeyWrite
from etcd_cluster.workflows.keys.undo_file import UndoFile, read_undo_file
from etcd_cluster.workflows.keys.writer import KeyWriter

LIMIT = 100  # bytes of all values in one request


@dataclass
class SmallRequests:
    """Stands in for an empty etcd with a low `max_request_bytes`."""

    values: dict[bytes, bytes] = field(default_factory=dict)

    async def read_keys(self, _: object) -> dict:
        return {}

    async def commit(self, writes: Sequence[KeyWrite]) -> int:
        if sum(len(write.value) for write in writes) > LIMIT:
            raise TooLargeError("m1: etcd reports: etcdserver: request is too large.")
        self.values |= {write.key: write.value for write in writes}
        return len(self.values)


def write(values: dict[bytes, bytes], etcd: SmallRequests, undo: UndoFile) -> None:
    writer = KeyWriter(live=etcd, undo=undo)
    asyncio.run(writer.write([list(values)], lambda key, _: KeyWrite(key=key, value=values[key], previous=None)))


def test_values_that_do_not_fit_into_one_request_are_written_in_several(tmp_path: Path) -> None:
    values, etcd, undo = dict.fromkeys([b"/a", b"/b", b"/c"], b"x" * LIMIT), SmallRequests(), UndoFile(tmp_path, "c1")
    write(values, etcd, undo)
    assert etcd.values == values
    assert sorted(entry.key for entry in read_undo_file(undo.path)[1]) == sorted(values)


def test_a_value_that_fits_into_no_request_is_named_with_the_setting_to_increase(tmp_path: Path) -> None:
    etcd, undo = SmallRequests(), UndoFile(tmp_path, "c1")
    with pytest.raises(OperationError, match=r"(?s)/large is larger than etcd accepts.*settings\.max_request_bytes"):
        write({b"/small": b"x", b"/large": b"x" * (LIMIT + 1)}, etcd, undo)
    assert etcd.values == {b"/small": b"x"}
    assert [entry.key for entry in read_undo_file(undo.path)[1]] == [b"/small"]
