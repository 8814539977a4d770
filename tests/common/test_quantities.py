from datetime import timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as some

from etcd_cluster.common.config_model import Malformed
from etcd_cluster.common.quantities import format_duration, format_size, nanoseconds, parse_duration, parse_size


@given(some.integers(min_value=1, max_value=2**40))
def test_a_size_stays_the_same_when_it_is_written_and_read(size: int) -> None:
    assert parse_size(format_size(size)) == size


@given(some.integers(min_value=1, max_value=36500 * 24 * 3600 * 1000))
def test_a_duration_stays_the_same_when_it_is_written_and_read(milliseconds: int) -> None:
    duration = timedelta(milliseconds=milliseconds)
    assert parse_duration(format_duration(duration)) == duration


def test_the_largest_exact_unit_is_used() -> None:
    assert [format_size(size) for size in (1536 * 1024, 2**31, 1000)] == ["1536KiB", "2GiB", "1000B"]
    assert [format_duration(timedelta(seconds=count)) for count in (90, 120, 86400)] == ["90s", "2m", "1d"]


@pytest.mark.parametrize("text", ["2GB", "2k", "-2GiB", "1.500GiB", "GiB", "2", 2, 4096, None, True, "0GiB", "9" * 20])
def test_a_value_that_is_no_size_or_has_two_meanings_is_an_error(text: object) -> None:
    with pytest.raises(Malformed):
        parse_size(text)


@pytest.mark.parametrize("text", ["5", 5, "5M", "5y", "5s5", "-5s", "0s", "0.5ms", "40000d", "9" * 20 + "d", None])
def test_text_that_is_not_a_duration_is_an_error(text: object) -> None:
    with pytest.raises(Malformed):
        parse_duration(text)


def test_nanoseconds_are_exact() -> None:
    assert nanoseconds(timedelta(days=36500)) == 36500 * 86400 * 10**9
