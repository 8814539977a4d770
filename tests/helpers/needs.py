"""Skips a test for which this machine lacks something. CI must run every test, so there it fails."""

import os
import shutil
from typing import NoReturn

import pytest


def skip_outside_ci(reason: str) -> NoReturn:
    if os.environ.get("CI"):
        pytest.fail(f"{reason}, and no test is skipped while the variable CI is set", pytrace=False)
    pytest.skip(reason)


def require_programs(*names: str) -> None:
    """For fixtures and builders. A test says the same with `@pytest.mark.needs("git")`."""
    if missing := [name for name in names if not shutil.which(name)]:
        skip_outside_ci(f"needs {' and '.join(missing)} on PATH")


def require_root() -> None:
    if os.geteuid() != 0:
        skip_outside_ci("needs root")
