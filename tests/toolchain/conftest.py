"""Runs the binaries of the toolchain in the same way as the engine does."""

import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.toolchain.plugin import Plugin
from tests.toolchain.ssh import SshServer
from tests.toolchain.stack import Stack

CHECKOUT = Path(__file__).parents[2]
# Directories with the official plugins and the official language host: none, or the one in this variable.
OFFICIAL = [Path(directory) for directory in [os.environ.get("OFFICIAL_PULUMI")] if directory]
TOOLCHAINS = ["built", *["official"] * len(OFFICIAL)]


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark all tests here as engine tests, because they run built binaries."""
    for item in items:
        if Path(__file__).parent in item.path.parents:
            item.add_marker(pytest.mark.engine)


@pytest.fixture(scope="session")
def binaries() -> Path:
    """The directory of the built binaries, even if an official pulumi is installed."""
    done = subprocess.run([CHECKOUT / "toolchain" / "build"], stdout=subprocess.PIPE, check=True, text=True)
    return Path(done.stdout.strip())


@pytest.fixture(scope="session", params=[None, *OFFICIAL], ids=TOOLCHAINS)
def command_plugin(binaries: Path, request: pytest.FixtureRequest) -> Iterator[Plugin]:
    """The plugin that this project builds, which imitates the official one, and the official one if it is here."""
    with Plugin((request.param or binaries) / "pulumi-resource-command") as plugin:
        yield plugin


@pytest.fixture(scope="session", params=[None, *OFFICIAL], ids=TOOLCHAINS)
def tls_plugin(binaries: Path, request: pytest.FixtureRequest) -> Iterator[Plugin]:
    with Plugin((request.param or binaries) / "pulumi-resource-tls") as plugin:
        yield plugin


@pytest.fixture(scope="session")
def toolchains(binaries: Path, tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    """The directories of binaries by name: the built ones, and a copy with the official ones that are here."""
    found = {"built": binaries}
    for official in OFFICIAL:
        copy = tmp_path_factory.mktemp("official")
        for part in ("bin", "plugins"):
            shutil.copytree(binaries.parent / part, copy / part, symlinks=True)
        shutil.copytree(official, copy / "bin", dirs_exist_ok=True)
        found["official"] = copy / "bin"
    return found


@pytest.fixture
def stack(binaries: Path, tmp_path: Path) -> Stack:
    """An empty stack on a file backend."""
    return Stack(binaries, tmp_path)


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SshServer]:
    """A host on loopback that runs commands as the current user and has its own directory for files."""
    with SshServer(tmp_path_factory.mktemp("host")) as server:
        yield server
