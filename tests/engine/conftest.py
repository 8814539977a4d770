"""Container machines of the lab. Each test module has its own set.

A new cluster for each test would take too long, so the tests of a module share one. They always run in the order of
their file, and each must pass whichever of the tests before it have run. So parts that need each other are steps of
one test, and only the last test of a module may leave its cluster broken. The modules in running/ share one cluster.
"""

import json
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.needs import require_root

VERSION = "3.6.18"
NEWER = "13"  # a second Debian release, besides the default
MEMBERS = 3
FOLDER = Path(__file__).parent
PULUMI_LOGS = PROJECT / ".lab/pulumi/logs"
LONGEST = (
    "test_access",
    "test_adoption",
    "test_backups",
    "test_bootstrap",
    "test_client_hosts",
    "test_kubernetes_page",
    "test_minor_upgrades",
    "test_released",
    "test_repairs",
    "test_restore",
)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Marks all tests in this folder with `engine`, and sorts them."""
    own = [item for item in items if item.path.is_relative_to(FOLDER)]
    others = [item for item in items if not item.path.is_relative_to(FOLDER)]
    for item in own:
        item.add_marker(pytest.mark.engine)
    items[:] = [*sorted(own, key=_position), *others]


def _position(item: pytest.Item) -> tuple[bool, int, str, int | None]:
    """The shared cluster and the longest modules start first: then all workers end together."""
    _, line, _ = item.location
    name = item.path.stem
    rank = LONGEST.index(name) if name in LONGEST else len(LONGEST)
    return item.path.parent != FOLDER / "running", rank, name, line


def lab(*arguments: str) -> str:
    """The output of a command of the lab. The command must succeed."""
    done = subprocess.run(
        [str(PROJECT / "lab" / arguments[0]), *arguments[1:]], capture_output=True, text=True, cwd=PROJECT
    )
    assert done.returncode == 0, f"lab/{' '.join(arguments)}\n{done.stdout}\n{done.stderr}"
    return done.stdout


@dataclass(frozen=True)
class Machines:
    """A set of container machines."""

    name: str
    machines: tuple[dict[str, Any], ...]
    key: str
    by_console: bool = False  # for tests that break the SSH login

    def run(self, machine: str, command: str) -> str:
        """The output of a command that root runs on a machine. The command must succeed."""
        done = self.attempt(machine, command)
        assert done.returncode == 0, f"{machine}: {command}\n{done.stdout}{done.stderr}"
        return done.stdout

    def attempt(self, machine: str, command: str) -> subprocess.CompletedProcess[str]:
        """Runs a command on a machine as root. The command may fail."""
        verb = "console" if self.by_console else "exec"
        return subprocess.run(
            [str(PROJECT / "lab/machines"), verb, "--set", self.name, machine, command],
            capture_output=True,
            text=True,
            cwd=PROJECT,
            timeout=120,
        )

    def config(self, name: str, **more: Any) -> dict[str, Any]:
        """The configuration of a stack whose members are on these machines."""
        return {
            "name": name,
            "release": {"version": VERSION, "directory": f".cache/release/{VERSION}"},
            "members": {
                machine["name"]: {
                    "kind": "ssh",
                    "address": machine["address"],
                    "user": "root",
                    "host_key": machine["host_key"],
                }
                for machine in self.machines
            },
            **more,
        }


@pytest.fixture(scope="session")
def the_lab() -> None:
    """Starts the lab, which runs until `make down`. Without root, the tests are skipped. In CI, they fail."""
    require_root()
    start_lab()


def start_lab() -> None:
    """Starts the lab, and builds the usual release of etcd."""
    lab("up")
    # Pulumi needs a third of its CPU time for debug logs. It has no setting for them, but works without their folder.
    shutil.rmtree(PULUMI_LOGS, ignore_errors=True)
    PULUMI_LOGS.parent.mkdir(exist_ok=True)
    PULUMI_LOGS.touch()
    lab("release", VERSION)


@contextmanager
def made(name: str, count: int = MEMBERS, *, newer: int = 0, stand_ins: tuple[str, ...] = ()) -> Iterator[Machines]:
    """A new set of machines. The first are the stand-ins, and the last `newer` have a newer Debian.

    The name has at most eight letters and digits.
    """
    lab("machines", "down", "--set", name)
    for number, system in enumerate(stand_ins, 1):
        lab("machines", "up", str(number), "--set", name, "--stand-in", system)
    lab("machines", "up", str(count - newer), "--set", name)
    if newer:
        lab("image", NEWER)
        lab("machines", "up", str(count), "--set", name, "--debian", NEWER)
    folder = PROJECT / ".lab" / "machines" / name
    machines = tuple(json.loads((folder / "machines.json").read_text()))
    try:
        yield Machines(name, machines, (folder / "id_ed25519").read_text())
    finally:
        lab("machines", "down", "--set", name)


def default_set_name(module: Path) -> str:
    """Return the name of the set of machines for a test module: the first letters of the module's name."""
    return module.stem.removeprefix("test_")[:8].replace("_", "")


@pytest.fixture(scope="module")
def machines(the_lab: None, request: pytest.FixtureRequest) -> Iterator[Machines]:  # noqa: ARG001
    """Machines for all tests of a module."""
    with made(default_set_name(request.path)) as those:
        yield those


@pytest.fixture
def stack(machines: Machines, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Stack]:
    """A stack on the machines, named after the test. What it made on a machine stays until the machine is wiped."""
    name = f"{machines.name}-{request.node.name[5:25].replace('_', '-')}"
    made = Stack(name, tmp_path, machines.config("test"))
    made.secret("ssh.private_key", machines.key)
    yield made
    made.forget()
