"""The fixture of the tests that run scripts on a directory."""

from pathlib import Path

import pytest

from tests.helpers.directory import Place


@pytest.fixture
def place(tmp_path: Path) -> Place:
    return Place(tmp_path)
