"""The progress of a member that receives its data."""

import os

from tests.helpers.directory import Place


def test_a_database_that_is_longer_than_its_data_counts_only_with_them(place: Place) -> None:
    place.upload("data/member/snap/tmp1", "x" * (3 << 20))
    place.upload("data/member/snap/db", "x")
    os.truncate(place.root / "data/member/snap/db", 16 << 20)
    assert place.run("received").stdout == "3\n"
