"""A client that loses access gets nothing more through a watch that was open."""

import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from shutil import copytree

import pytest

from tests.engine.conftest import VERSION, Machines, lab
from tests.engine.helpers import access
from tests.engine.helpers.access import NAMES
from tests.engine.helpers.members import processes
from tests.engine.helpers.stack import PROJECT, Stack, kill_up_at
from tests.helpers.wrapping import one_line

WRITER = {"apiserver": {"access": "all"}}
RESTARTS = [f"restart {name} (to close open watches)" for name in NAMES]


def reader(*prefixes: str) -> dict[str, object]:
    return {"access": {"read": list(prefixes)}}


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    config = machines.config("test", authentication=True, clients=WRITER)
    made = Stack("watches", tmp_path_factory.mktemp("watches"), config)
    made.secret("ssh.private_key", machines.key)
    assert "s  restart" not in made.up()
    yield made
    made.forget()


class Watches:
    """A watch of one client at each member, with a copy of its files. Each resumes after a lost connection."""

    def __init__(self, stack: Stack, machines: Machines, client: str, folder: Path) -> None:
        self._stack, self._urls = stack, access.urls(machines)
        copytree(access.files_of(stack, client), folder)
        self._outputs = [folder / name for name in NAMES]
        etcdctl = [PROJECT / "lab/run", PROJECT / ".cache/release" / VERSION / "etcdctl"]
        etcdctl += ["--cacert=ca.crt", "--cert=client.crt", "--key=client.key", "--dial-timeout=20s"]
        self.processes = []
        for output in self._outputs:
            with output.open("w") as file:
                argv = [*etcdctl, f"--endpoints={self._urls[output.name]}", "watch", "--prefix", "/a/"]
                self.processes.append(subprocess.Popen(argv, cwd=folder, stdout=file, stderr=file))

    def receivers(self, seconds: float) -> list[str]:
        """Write a new value for up to so many seconds, and return the members whose watch has delivered it."""
        value, deadline = str(time.time_ns()), time.monotonic() + seconds
        while True:
            written = access.etcdctl(access.files_of(self._stack, "apiserver"), self._urls["m1"], "put", "/a/k", value)
            assert written.returncode == 0, written.stderr
            time.sleep(0.3)
            received = [output.name for output in self._outputs if value in output.read_text()]
            if len(received) == len(NAMES) or time.monotonic() > deadline:
                return received


@contextmanager
def watching(stack: Stack, machines: Machines, client: str, tmp_path: Path) -> Iterator[Watches]:
    watches = Watches(stack, machines, client, tmp_path / client)
    try:
        assert watches.receivers(30) == [*NAMES]
        yield watches
    finally:
        for process in watches.processes:
            process.kill()
            process.wait()


@pytest.mark.soak
def test_one_run_closes_the_watches_of_a_removed_and_of_a_narrowed_client(
    stack: Stack, machines: Machines, tmp_path: Path
) -> None:
    running = processes(machines, *NAMES)
    kept = WRITER | {"kept": reader("/a/")}
    stack.configure({"clients": kept | {"removed": reader("/a/"), "narrowed": reader("/a/", "/b/")}})
    stack.up()
    assert processes(machines, *NAMES) == running

    with (
        watching(stack, machines, "removed", tmp_path) as removed,
        watching(stack, machines, "narrowed", tmp_path) as narrowed,
        watching(stack, machines, "kept", tmp_path) as unchanged,
        access.writing_as_api_server(stack, machines),
    ):
        stack.configure({"clients": kept | {"narrowed": reader("/b/")}})
        preview = one_line(stack.pulumi("preview"))
        assert [step for step in RESTARTS if step not in preview] == []
        stack.up()
        assert unchanged.receivers(60) == [*NAMES]
        assert (removed.receivers(2), narrowed.receivers(2)) == ([], [])
    stack.operation("status")


@pytest.mark.soak
def test_the_next_run_closes_the_watches_after_a_kill(stack: Stack, machines: Machines, tmp_path: Path) -> None:
    stack.configure({"clients": WRITER | {"killed": reader("/a/")}})
    stack.up()
    with watching(stack, machines, "killed", tmp_path) as watches:
        stack.configure({"clients": WRITER})
        kill_up_at(stack, "s  restart m")
        assert "killed" not in access.users(machines)
        machines.run("m1", "etcdctl --command-timeout=60s endpoint health")
        assert watches.receivers(2)
        status = stack.attempt_operation("status")
        assert (status.returncode, "through an open watch" in one_line(status.stdout)) == (4, True)

        stack.up()
        assert watches.receivers(5) == []
    stack.operation("status")


@pytest.mark.soak
def test_with_a_host_down_the_user_is_deleted_but_only_the_run_that_restarts_succeeds(
    stack: Stack, machines: Machines, tmp_path: Path
) -> None:
    stack.configure({"clients": WRITER | {"late": reader("/a/")}})
    stack.up()
    with watching(stack, machines, "late", tmp_path) as watches:
        running = processes(machines, "m1", "m2")
        lab("machines", "kill", "m3", "--set", machines.name)
        stack.configure({"clients": WRITER})
        assert "fail, because m1, m2, m3 cannot restart" in one_line(stack.pulumi("preview"))
        assert "until these members have restarted: m1, m2, m3" in one_line(stack.failed_up())
        assert ("late" in access.users(machines), processes(machines, "m1", "m2")) == (False, running)

        lab("machines", "start", "m3", "--set", machines.name)
        stack.up()
        assert watches.receivers(5) == []
    stack.operation("status")
