"""Fixtures of the tests that mutate the input of parsers."""

import asyncio
from collections.abc import Iterator

import pytest


@pytest.fixture
def runner() -> Iterator[asyncio.Runner]:
    """One event loop for all mutations, because a new one takes longer than a parser."""
    with asyncio.Runner() as runner:
        yield runner
