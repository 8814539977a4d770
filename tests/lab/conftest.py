"""Creates checkouts with their own labs, so that the tests do not change the lab of the developer."""

import hashlib
import os
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

PROJECT = Path(__file__).resolve().parents[2]
TOOLCHAIN = '#!/bin/sh\necho "${0%/*}/bin"\n'


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark all tests here as engine tests. Without root, they are skipped, but in CI they fail."""
    for item in items:
        if Path(__file__).parent in item.path.parents:
            item.add_marker(pytest.mark.engine)


@dataclass(frozen=True)
class Checkout:
    """A checkout that has only the lab."""

    path: Path

    @property
    def name(self) -> str:
        """The name of its namespaces and cgroups."""
        return f"etcd-{hashlib.sha256(str(self.path).encode()).hexdigest()[:8]}"

    @property
    def network_namespace(self) -> Path:
        """The file that keeps its network namespace."""
        return Path("/run/netns") / self.name

    def start(self, *arguments: str) -> subprocess.Popen[str]:
        """Start a command of the lab in its own process group."""
        return subprocess.Popen(
            [str(self.path / "lab" / arguments[0]), *arguments[1:]],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            cwd=self.path,
            process_group=0,
        )

    def attempt(self, *arguments: str) -> tuple[int, str]:
        """Run a command of the lab, and return its exit code and output."""
        with self.start(*arguments) as command:
            said, _ = command.communicate(timeout=120)
            return command.returncode, said

    def lab(self, *arguments: str) -> str:
        """Run a command of the lab that must succeed, and return its output."""
        code, said = self.attempt(*arguments)
        assert code == 0, f"lab/{' '.join(arguments)}\n{said}"
        return said

    def traces(self) -> list[str]:
        """All that this lab has on the machine: mounts, cgroups, files and processes."""
        mounts = [line for line in Path("/proc/mounts").read_text().splitlines() if self.name in line]
        mounts += [line for line in Path("/proc/mounts").read_text().splitlines() if str(self.path) in line]
        cgroups = [str(path) for path in Path("/sys/fs/cgroup").glob(f"**/{self.name}")]
        files = [str(path) for path in (self.network_namespace, self.path / ".lab") if path.exists()]
        return mounts + cgroups + files + self.processes()

    def processes(self) -> list[str]:
        """The processes with this checkout in their command line."""
        found = []
        for process in Path("/proc").glob("[0-9]*/cmdline"):
            try:
                command_line = process.read_bytes().replace(b"\0", b" ").decode(errors="replace")
            except OSError:
                continue
            if str(self.path) in command_line or f"guest={self.name}" in command_line:
                found.append(f"{process.parent.name} {command_line}")
        return found


def make(path: Path) -> Checkout:
    """Create a checkout with the lab and the caches of the real checkout, but without a toolchain."""
    shutil.copytree(PROJECT / "lab", path / "lab")
    (path / ".cache").symlink_to(PROJECT / ".cache")
    (path / "toolchain").mkdir()
    shutil.copy(PROJECT / "toolchain/download.sh", path / "toolchain")
    (path / "toolchain/ensure").write_text(TOOLCHAIN)
    (path / "toolchain/ensure").chmod(0o755)
    # These tests do not need KVM, and a check of a KVM that hangs takes seconds.
    (path / ".lab").mkdir(mode=0o700)
    (path / ".lab/accelerator").write_text("qemu\n")
    return Checkout(path.resolve())


@pytest.fixture(scope="session")
def caches() -> None:
    """Create the image that all labs share."""
    if os.geteuid() != 0:
        if os.environ.get("CI"):
            pytest.fail("the lab needs root")
        pytest.skip("the lab needs root")
    subprocess.run([str(PROJECT / "lab/install")], check=True)
    subprocess.run([str(PROJECT / "lab/image")], check=True)


@pytest.fixture
def checkout(caches: None, tmp_path: Path) -> Iterator[Checkout]:  # noqa: ARG001
    """A checkout whose lab is not up. After the test, the lab is always removed."""
    made = make(tmp_path / "checkout")
    yield made
    made.lab("down")


@pytest.fixture(scope="module")
def running(caches: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Checkout]:  # noqa: ARG001
    """A checkout whose lab is up."""
    made = make(tmp_path_factory.mktemp("running") / "checkout")
    try:
        made.lab("up")
        yield made
    finally:
        made.lab("down")
