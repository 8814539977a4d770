"""A run of Pulumi waits only once for a host that it gives up."""

import time
from pathlib import Path

import pytest

from etcd_cluster.stack import silent_hosts
from etcd_cluster.stack.pulumi_run import PulumiRun
from etcd_cluster.stack.silent_hosts import note_silent_hosts, seconds_of_silence
from etcd_cluster.state.desired import Desired
from tests.helpers.desired_states import desired


def start_run(monkeypatch: pytest.MonkeyPatch, started_at: float) -> None:
    monkeypatch.setattr(silent_hosts, "current_run", lambda: PulumiRun(started_at=started_at))


@pytest.fixture
def noted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Desired:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    start_run(monkeypatch, 1)
    wanted = desired(3)
    note_silent_hosts(wanted, ["m3"], time.time() - 20)
    return wanted


def test_a_later_command_of_the_run_knows_how_long_the_host_is_silent(noted: Desired) -> None:
    assert seconds_of_silence(noted, "m3") >= 20
    assert not seconds_of_silence(noted, "m2")


@pytest.mark.parametrize("started_at", [2, 0], ids=["the next run", "a typed command"])
def test_others_wait_again(noted: Desired, monkeypatch: pytest.MonkeyPatch, started_at: float) -> None:
    start_run(monkeypatch, started_at)
    assert not seconds_of_silence(noted, "m3")
