"""The wheel has the whole program, or its build fails."""

import shutil
import subprocess
import sys
import zipfile
from io import BytesIO
from pathlib import Path

import pytest

from etcd_cluster.project.own_package import wheel_content
from tests.helpers.sources import PROJECT, source_files

SOURCES = ("components", "config", "docs", "etcd_cluster")
pytestmark = pytest.mark.slow


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    for name in SOURCES:
        shutil.copytree(PROJECT / name, tmp_path / name, symlinks=True)
    for name in ("CHANGELOG.md", "LICENSE", "README.md", "pyproject.toml", "setup.py"):
        shutil.copy(PROJECT / name, tmp_path)
    return tmp_path


def build_wheel(checkout: Path) -> subprocess.CompletedProcess[str]:
    argv = [sys.executable, "-m", "pip", "wheel", "--no-deps", "--no-build-isolation", "--no-index", "."]
    return subprocess.run(argv, cwd=checkout, capture_output=True, text=True)


def test_the_wheel_has_every_file_of_the_program_and_the_manual(checkout: Path) -> None:
    listed = [path.relative_to(PROJECT) for path in source_files() if path.is_file()]
    files = [str(path) for path in listed if path.parts[0] in SOURCES and not path.name.startswith(".")]
    built = build_wheel(checkout)
    assert built.returncode == 0, built.stderr
    [wheel] = checkout.glob("*.whl")
    with zipfile.ZipFile(wheel) as archive:
        packed = {name for name in archive.namelist() if ".dist-info/" not in name}
    assert packed >= {f"etcd_cluster/{name.removeprefix('etcd_cluster/')}" for name in files}
    assert [name for name in packed if "__pycache__" in name or not name.startswith("etcd_cluster/")] == []


def test_a_checkout_without_symbolic_links_builds_no_wheel(checkout: Path) -> None:
    link = checkout / "etcd_cluster/config"
    link.unlink()
    link.write_text("../config")
    built = build_wheel(checkout)
    assert built.returncode == 1
    assert "etcd_cluster/config is not a symbolic link to ../config" in built.stderr
    assert list(checkout.glob("*.whl")) == []


def program_files(wheel) -> dict[str, bytes]:
    with zipfile.ZipFile(wheel) as archive:
        return {name: archive.read(name) for name in archive.namelist() if ".dist-info/" not in name}


@pytest.mark.needs("git")
def test_the_wheel_has_nothing_of_an_earlier_build_and_nothing_that_git_does_not_know(checkout: Path) -> None:
    subprocess.run("git init --quiet && git add .", shell=True, cwd=checkout, check=True)  # noqa: S602
    for name in ("build/lib/etcd_cluster/operations/status.py", "config/schema.py.orig", "docs/notes.md"):
        (checkout / name).parent.mkdir(parents=True, exist_ok=True)
        (checkout / name).touch()
    assert build_wheel(checkout).returncode == 0
    [wheel] = checkout.glob("*.whl")
    assert program_files(wheel) == program_files(BytesIO(wheel_content()))


def test_the_class_is_where_programs_for_version_0_2_import_it() -> None:
    same = "from etcd_cluster.components.program import EtcdCluster as a; from etcd_cluster import EtcdCluster as b"
    assert subprocess.run([sys.executable, "-c", f"{same}; assert a is b"]).returncode == 0
