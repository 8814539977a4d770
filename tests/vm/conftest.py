"""The tests on VMs share the dev stack. Each must pass whichever of the tests before it have run."""

from pathlib import Path

import pytest


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Keeps the tests of this folder in the order of their file, because the last one removes the lab."""
    places = [place for place, item in enumerate(items) if item.path.parent == Path(__file__).parent]
    own = sorted((items[place] for place in places), key=lambda item: item.location)
    for place, item in zip(places, own, strict=True):
        items[place] = item
