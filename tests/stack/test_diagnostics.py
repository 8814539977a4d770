"""Warnings that need an action appear in Pulumi's Diagnostics, and progress does not."""

import re
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextvars import copy_context
from pathlib import Path

import grpc
import pytest
from pulumi.runtime.proto import engine_pb2, engine_pb2_grpc

from etcd_cluster.advice.actions import AGAIN
from etcd_cluster.advice.faults import Fault
from etcd_cluster.advice.fixes import fix_text
from etcd_cluster.cli.shared import failures
from etcd_cluster.cli.shared.ending import CommandRun
from etcd_cluster.common.invocation import TYPED_COMMAND
from etcd_cluster.local import progress
from etcd_cluster.local.progress import print_progress
from etcd_cluster.stack.pulumi_run import PulumiRun
from tests.cli.calls import options_of
from tests.helpers.desired_states import desired

PROJECT = Path(__file__).parents[3]
WARN = "from etcd_cluster.stack.diagnostics import warn; warn('delete /opt/etcd on m1')"


class Engine(engine_pb2_grpc.EngineServicer):
    """Keeps the logged messages."""

    def __init__(self):
        self.logged = []

    def Log(self, request, _):  # noqa: N802
        self.logged.append((request.severity, request.message, request.ephemeral))
        return engine_pb2.google_dot_protobuf_dot_empty__pb2.Empty()


def test_a_warning_of_a_command_that_pulumi_started_is_reported_to_the_engine() -> None:
    engine = Engine()
    with ThreadPoolExecutor(1) as pool:
        server = grpc.server(pool)
        engine_pb2_grpc.add_EngineServicer_to_server(engine, server)
        address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        # The processes as the plugin starts them: the plugin, a shell, and the command, which replaces the shell.
        started = f'sh -c "exec {sys.executable} -c \\"{WARN}\\""; true'
        plugin = ["/somewhere/pulumi-resource-command", "-c", started, "plugin", address]
        done = subprocess.run(plugin, executable="/bin/bash", cwd=PROJECT, capture_output=True, text=True, check=True)
        server.stop(None)
    assert engine.logged == [(engine_pb2.WARNING, "delete /opt/etcd on m1", False)]
    assert "delete /opt/etcd on m1" not in done.stderr


@pytest.mark.parametrize(
    ("run", "command"),
    [
        (PulumiRun(), "the command"),
        (PulumiRun(engine="127.0.0.1:1", subcommand="up"), "'pulumi up'"),
        (PulumiRun(engine="127.0.0.1:1", subcommand="destroy"), "'pulumi destroy'"),
    ],
)
def test_advice_names_the_command_that_the_person_has_typed(run: PulumiRun, command: str) -> None:
    context = copy_context()
    context.run(TYPED_COMMAND.set, lambda: run.typed_command)
    assert context.run(str, AGAIN) == f"run {command} again"
    assert context.run(fix_text, Fault("upload_damaged", {"path": "/a"}).fix("m1")) == f"Run {command} again."


def test_without_pulumi_a_warning_is_only_printed() -> None:
    done = subprocess.run([sys.executable, "-c", WARN], cwd=PROJECT, capture_output=True, text=True, check=True)
    assert done.stderr.endswith("delete /opt/etcd on m1\n")


@pytest.fixture
def reported(monkeypatch: pytest.MonkeyPatch) -> Iterator[list[tuple[str, str, str, bool]]]:
    """The messages to the engine of a Pulumi run that has started this process."""
    messages = []

    def report(_: PulumiRun, message: str, severity: str, urn: str, *, ephemeral: bool) -> bool:
        messages.append((message, severity, urn, ephemeral))
        return True

    monkeypatch.setattr(PulumiRun, "report", report)
    monkeypatch.setattr(failures, "current_run", lambda: PulumiRun(engine="engine"))
    monkeypatch.setattr(progress, "_printed", 0)
    displays = set(progress.LINE_DISPLAYS)
    yield messages
    progress.LINE_DISPLAYS.intersection_update(displays)


def start_command(*arguments: str, has_read_cluster: bool = True) -> None:
    run = CommandRun(desired=desired(3) if has_read_cluster else None)
    failures.separate_progress_from_errors(options_of(*arguments), '{"stack": "o/p/s", "cluster": "c"}', run)


def without_seconds(text: str) -> str:
    return re.sub(r"(?m)^ *\d+\.\ds  ", "", text)


@pytest.mark.parametrize(
    ("arguments", "resource"),
    [
        (["converge"], "c-rollout"),
        (["converge", "--bootstrap"], "c-bootstrap"),
        (["join", "m2"], "c-m2-membership"),
        (["leave", "m2"], "c-m2-membership"),
    ],
)
def test_progress_goes_to_the_engine_line_by_line(reported, capsys, arguments: list[str], resource: str) -> None:
    start_command(*arguments)
    print_progress("plan: restart m1\n\nthen restart m2")
    urn = f"urn:pulumi:s::p::etcd-cluster:index:Cluster$etcd:cluster:Cluster$command:local:Command::{resource}"
    assert [(without_seconds(line), *rest) for line, *rest in reported] == [
        ("plan: restart m1", "INFO", urn, True),
        ("then restart m2", "INFO", urn, True),
    ]
    assert capsys.readouterr() == ("", "")


@pytest.mark.parametrize("has_read_cluster", [True, False])
@pytest.mark.parametrize("command", ["converge", "status"])
def test_last_messages_go_to_standard_output(reported, capsys, command: str, has_read_cluster: bool) -> None:
    start_command(command, has_read_cluster=has_read_cluster)
    print_progress("m2 is down.\nRepair m2.", last=True)
    printed = capsys.readouterr()
    assert (without_seconds(printed.out), printed.err, reported) == ("m2 is down.\nRepair m2.\n", "", [])


@pytest.mark.parametrize(("command", "has_read_cluster"), [("status", True), ("converge", False)])
def test_progress_without_a_plan_or_a_cluster_goes_to_standard_error(
    reported, capsys, command: str, has_read_cluster: bool
) -> None:
    start_command(command, has_read_cluster=has_read_cluster)
    print_progress("checking m1")
    printed = capsys.readouterr()
    assert (printed.out, without_seconds(printed.err), reported) == ("", "checking m1\n", [])


def test_without_an_engine_all_messages_go_to_standard_error(reported, capsys, monkeypatch) -> None:
    monkeypatch.setattr(failures, "current_run", PulumiRun)
    start_command("converge")
    print_progress("restart m2")
    print_progress("m2 is down", last=True)
    printed = capsys.readouterr()
    assert (printed.out, without_seconds(printed.err), reported) == ("", "restart m2\nm2 is down\n", [])


def test_an_engine_that_has_stopped_answering_is_not_asked_again(reported, capsys, monkeypatch) -> None:
    monkeypatch.setattr(PulumiRun, "report", lambda *message, **_: bool(reported.append(message)))
    start_command("converge")
    print_progress("restart m1")
    print_progress("restart m2")
    print_progress("m2 is down", last=True)
    assert len(reported) == 1
    assert [*map(without_seconds, capsys.readouterr())] == ["m2 is down\n", "restart m1\nrestart m2\n"]
