"""All commands of these tests work on simulated hosts."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.walk.edges import simulated


@pytest.fixture(autouse=True)
def simulated_hosts(tmp_path: Path) -> Iterator[None]:
    with simulated(tmp_path):
        yield
