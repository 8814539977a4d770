"""Writes to a cluster during a test, and checks afterwards that no acknowledged write was lost."""

import json
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests.engine.helpers.stack import PROJECT, SECONDS, Stack

SETTLING = 60  # seconds after the last write in which all members must report the same data


@dataclass(frozen=True)
class Client:
    """The results of the writes of one client."""

    acknowledged: int
    unknown: int
    failed: int
    longest_gap: float  # seconds without an acknowledgement
    longest_wait: float  # seconds from the begin of a write to its result
    faults: dict[str, int]  # how often each error occurred


@dataclass(frozen=True)
class Report:
    """The results of all clients. `everyone` has all endpoints, each of the other clients has one member."""

    everyone: Client
    pinned: dict[str, Client]
    seconds: float


@dataclass
class Writer:
    """A running writer. `finish` stops it."""

    process: subprocess.Popen[str]
    _report: Report | None = field(default=None)

    def finish(self) -> Report:
        """Stops the writer and returns its report. Fails with a list of the lost writes, if there are any."""
        if self._report is None:
            output, errors = self.process.communicate(timeout=3 * SETTLING)
            assert self.process.returncode in {0, 1}, f"the writer failed: {errors}"
            report = json.loads(output)
            assert not report["problems"], "\n".join(
                ["the cluster lost acknowledged writes, or has other problems:", *report["problems"]]
            )
            clients = {name: Client(**client) for name, client in report["clients"].items()}
            self._report = Report(clients.pop("all"), clients, report["seconds"])
            assert self._report.everyone.acknowledged, "no write was acknowledged, so the test proves nothing"
        return self._report


def writing(stack: Stack, **options: Any) -> AbstractContextManager[Writer]:
    """Writes to every member of the stack, as `writing_to` does."""
    urls = {name: member["client_url"] for name, member in stack.output("members").items()}
    return writing_to(urls, PROJECT / ".clients" / stack.name / "admin", seconds=stack.timeout, **options)


@contextmanager
def writing_to(
    urls: dict[str, str],
    folder: Path,
    *,
    seconds: int = SECONDS,
    rate: int = 10,
    kubernetes: bool = False,
    enter: Sequence[str] = (str(PROJECT / "lab/run"),),
) -> Iterator[Writer]:
    """Writes to every member, with `rate` writes a second for each client. Fails if an acknowledged write is lost.

    With `kubernetes`, the clients connect and wait like an API server. `enter` starts them in their network.
    """
    build = subprocess.run([str(PROJECT / "tests/writer/build")], capture_output=True, text=True)
    assert build.returncode == 0, build.stderr
    members = [f"{name}={url}" for name, url in urls.items()]
    options = [f"-credentials={folder}", f"-rate={rate}", f"-seconds={seconds}", f"-settle={SETTLING}"]
    options += ["-kubernetes"] * kubernetes
    process = subprocess.Popen(
        [*enter, build.stdout.strip(), *options, *members],
        cwd=PROJECT,
        stdin=subprocess.PIPE,  # the writer stops when this pipe closes, also if the tests are killed
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    try:
        assert process.stdout is not None
        assert process.stdout.readline() == "writing\n", process.communicate()[1]
        writer = Writer(process)
        yield writer
        writer.finish()
    finally:
        if process.poll() is None:
            process.kill()
        process.communicate()
