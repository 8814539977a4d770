"""How often `status` and `plan` start Pulumi, and what they import first."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from pydantic_core import to_jsonable_python

from tests.cli.calls import PROGRAM, PROJECT, options_of, run_program
from tests.components.stacks import RELEASE, existing
from tests.helpers.desired_states import desired
from tests.stack.exports import exported
from tests.toolchain.ssh import closed_port

# Each call answers only after the other one has started.
PULUMI = """#!/bin/bash
echo "$1" >>"$0.calls"
until (($(wc -l <"$0.calls") > 1)); do ((SECONDS < 60)) || exit 1; sleep 0.05; done
cat "$0.$1"
"""


@pytest.fixture
def calls(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The file with the first word of each call of `pulumi`. The only member is unreachable, and m2 is an edit."""
    recorded = desired(1).model_dump()
    recorded["members"][0]["host"] |= {"address": "127.0.0.1", "port": closed_port()}
    state = exported(desired(1))
    state["deployment"]["resources"][0]["inputs"]["stdin"] = json.dumps(to_jsonable_python(recorded))
    values = {"name": recorded["cluster"], "release": json.dumps(RELEASE), "members": json.dumps(existing("m1", "m2"))}
    values["allow"] = '["even_size"]'
    config = {f"etcd-cluster:{key}": {"value": value} for key, value in values.items()}
    for name, text in {
        "pulumi": PULUMI,
        "pulumi.stack": json.dumps(state),
        "pulumi.config": json.dumps(config),
    }.items():
        (tmp_path / name).write_text(text)
    (tmp_path / "pulumi").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    return tmp_path / "pulumi.calls"


@pytest.mark.slow
@pytest.mark.parametrize("command", ["status", "plan"])
def test_the_state_and_the_configuration_are_each_read_once_and_at_the_same_time(calls: Path, command: str) -> None:
    done = run_program(command, "--json", "--stack", "s")
    assert "members.m2" in json.loads(done.stdout).get("edits", ()), done.stdout
    assert sorted(calls.read_text().split()) == ["config", "stack"]


def test_a_signal_ends_status_while_the_backend_hangs(calls: Path) -> None:
    os.mkfifo(calls)
    calls.with_name("pulumi").write_text('#!/bin/sh\n[ $1 = config ] || echo started >"$0.calls"\nexec sleep 200\n')
    with subprocess.Popen([*PROGRAM, "status", "--stack", "s"], cwd=PROJECT, process_group=0) as status:
        try:
            assert calls.read_text() == "started\n"
            status.terminate()
            assert status.wait(60) == 130
        finally:
            os.killpg(status.pid, signal.SIGKILL)


def test_watch_reads_the_stack_again() -> None:
    assert not options_of("status", "--watch", "--stack", "s").reads_stack_once


def test_status_imports_nothing_slow_before_it_starts_pulumi() -> None:
    modules = "etcd_cluster.cli.status.command, etcd_cluster.stack.pulumi_cli"
    code = f"import sys, etcd_cluster.cli.main, {modules}; print(*sys.modules)"
    imported = subprocess.check_output([sys.executable, "-c", code], cwd=PROJECT, text=True).split()
    assert {"asyncio", "asyncssh", "pydantic", "rich", "yaml"}.isdisjoint(imported)
