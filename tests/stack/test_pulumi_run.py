"""The program and the commands of one Pulumi run recognize each other."""

from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace

import psutil
import pytest

from etcd_cluster.stack.pulumi_run import PLUGIN, current_run
from etcd_cluster.stack.run_notes import read_run_note, write_run_note

type Start = Callable[..., None]


@pytest.fixture
def start(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Start]:
    """Make this process a child of `parent`, which `pulumi up` has started."""
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))

    def as_child_of(parent: str, *, pid: int = 7, port: int = 4000, create_time: float = 100) -> None:
        own = {"pid": pid, "terminal": lambda: None, "create_time": lambda: create_time}
        parents = [
            SimpleNamespace(cmdline=lambda: [parent, f"127.0.0.1:{port}"]),
            SimpleNamespace(cmdline=lambda: ["/bin/pulumi", "up"], **own),
        ]
        monkeypatch.setattr(psutil, "Process", lambda: SimpleNamespace(parents=lambda: parents))
        current_run.cache_clear()

    yield as_child_of
    current_run.cache_clear()


def test_a_command_reads_the_note_of_its_program_after_the_clock_was_stepped(start: Start) -> None:
    start("pulumi-language-python")
    write_run_note("topic")
    start(PLUGIN, create_time=3700)
    assert read_run_note("topic")


@pytest.mark.parametrize("other", [{"pid": 8}, {"port": 4001}])
def test_another_run_does_not_read_it_even_with_the_same_process_id_or_port(start: Start, other) -> None:
    start("pulumi-language-python")
    write_run_note("topic")
    start(PLUGIN, **other)
    assert not read_run_note("topic")


def test_an_option_can_be_a_variable(start: Start, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PULUMI_OPTION_REPLACE", "urn")
    start("pulumi-language-python")
    assert "--replace" in current_run().options
