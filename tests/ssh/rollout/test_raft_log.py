"""The script that reads the raft log of a member."""

import pytest

from tests.helpers.directory import Place


def test_old_entries_in_the_raft_log_and_the_newest_raft_snapshot_are_printed(place: Place) -> None:
    place.upload("data/member/wal/0000000000000000-0000000000000000.wal", "\0\x12\x08/registry/leases\0")
    assert place.run("raft_log").stdout == "new 0\n"
    place.upload("data/member/wal/0000000000000001-0000000000001000.wal", "\0\x03PUT\x1a/0/members/8e9e05/attributes\0")
    for name in ("0000000000000002-00000000000000ff", "0000000000000003-00000000000001a0"):
        place.upload(f"data/member/snap/{name}.snap", "")
    assert place.run("raft_log").stdout == "old 00000000000001a0\n"


@pytest.mark.parametrize("method", ["PUT", "POST", "QGET", "DELETE"])
def test_the_request_of_a_v2_client_is_an_old_entry_but_a_value_with_its_path_is_not(place: Place, method: str) -> None:
    place.upload("data/member/wal/0-0.wal", f"\0{method} /proc/1/fd\0")
    assert place.run("raft_log").stdout == "new 0\n"
    place.upload("data/member/wal/1-9.wal", f"\0\x12{len(method):c}{method}\x1a\x04/1/a\0")
    assert place.run("raft_log").stdout == "old 0\n"
