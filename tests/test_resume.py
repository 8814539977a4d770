"""`make soak-scenarios` goes on where it has stopped, and ends with 0 only when all has passed."""

import os
import subprocess
import sys

import pytest

from tests.helpers.sources import PROJECT

SCENARIOS = """
import os, pytest

@pytest.fixture
def cluster():
    yield
    assert os.path.exists("mended")

def test_good():
    os.mkdir("only once")

def test_bad():
    assert os.path.exists("mended")

def test_bad_end(cluster):
    pass
"""


@pytest.mark.slow
def test_a_run_has_only_the_tests_that_have_not_passed(tmp_path):
    def run(*options):
        argv = [sys.executable, "-m", "pytest", "-p", "tests.resume", "-n", "1", "--passed=passed", *options]
        done = subprocess.run(argv, cwd=tmp_path, env=os.environ | {"PYTHONPATH": str(PROJECT)}, capture_output=True)
        return done.returncode, (tmp_path / "passed").read_text().replace("test_it.py::test_", "").split()

    (tmp_path / "test_it.py").write_text(SCENARIOS)
    assert run("--until=1") == (1, [])
    assert run() == (1, ["good"])
    (tmp_path / "mended").touch()
    assert run() == run() == (0, ["good", "bad", "bad_end"])
