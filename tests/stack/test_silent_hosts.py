"""A run of Pulumi waits only once for a host that it gives up."""

import time
from pathlib import Path

import pytest

from etcd_cluster.stack import run_notes
from etcd_cluster.stack.pulumi_run import PulumiRun
from etcd_cluster.stack.silent_hosts import note_silent_hosts, seconds_of_silence
from etcd_cluster.state.desired import Desired
from tests.helpers.desired_states import desired


def start_run(monkeypatch: pytest.MonkeyPatch, identity: str) -> None:
    monkeypatch.setattr(run_notes, "current_run", lambda: PulumiRun(identity=identity))


@pytest.fixture
def noted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Desired:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    start_run(monkeypatch, "1")
    wanted = desired(3)
    note_silent_hosts(wanted, ["m3"], time.time() - 20)
    return wanted


def test_a_later_command_of_the_run_knows_how_long_the_host_is_silent(noted: Desired) -> None:
    assert seconds_of_silence(noted, "m3") >= 20
    assert not seconds_of_silence(noted, "m2")


@pytest.mark.parametrize("identity", ["2", ""], ids=["the next run", "a typed command"])
def test_others_wait_again(noted: Desired, monkeypatch: pytest.MonkeyPatch, identity: str) -> None:
    start_run(monkeypatch, identity)
    assert not seconds_of_silence(noted, "m3")
