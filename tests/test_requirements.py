"""The locked versions belong to pyproject.toml: `make lock` has run after its last change."""

import re
import tomllib
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.version import Version

PROJECT = Path(__file__).parents[1]
DEPENDENCIES = tomllib.loads((PROJECT / "pyproject.toml").read_text())["project"]["dependencies"]


def locked(name: str) -> dict[str, str]:
    return dict(re.findall(r"^([\w-]+)==(\S+)", (PROJECT / name).read_text(), re.MULTILINE))


@pytest.mark.parametrize("dependency", [*map(Requirement, DEPENDENCIES)], ids=str)
def test_the_oldest_version_that_is_tested_is_the_oldest_that_is_allowed(dependency: Requirement) -> None:
    [floor] = [one.version for one in dependency.specifier if one.operator in {">=", "~="}]
    assert Version(locked("tests/requirements-oldest.txt")[dependency.name]) == Version(floor)


def test_the_tests_have_the_versions_of_requirements_txt() -> None:
    assert locked("requirements.txt").items() <= locked("requirements-dev.txt").items()
