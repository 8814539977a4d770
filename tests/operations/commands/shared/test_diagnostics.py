"""Warnings that need an action appear in Pulumi's Diagnostics."""

import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextvars import copy_context
from pathlib import Path

import grpc
import pytest
from pulumi.runtime.proto import engine_pb2, engine_pb2_grpc

from etcd_cluster.operations.commands.shared import diagnostics, failures
from etcd_cluster.operations.commands.shared.arguments import parse_arguments
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.invocation import TYPED_COMMAND
from etcd_cluster.operations.stack.pulumi_run import PulumiRun
from etcd_cluster.operations.state.faults import Fault
from etcd_cluster.operations.state.fixes import AGAIN

PROJECT = Path(__file__).parents[4]
WARN = "from etcd_cluster.operations.commands.shared.diagnostics import warn; warn('delete /opt/etcd on m1')"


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
        (PulumiRun(engine="127.0.0.1:1", words=frozenset({"up"})), "'pulumi up'"),
        (PulumiRun(engine="127.0.0.1:1", words=frozenset({"down", "--yes"})), "'pulumi destroy'"),
    ],
)
def test_advice_names_the_command_that_the_person_has_typed(run: PulumiRun, command: str) -> None:
    context = copy_context()
    context.run(TYPED_COMMAND.set, lambda: run.typed_command)
    assert context.run(str, AGAIN) == f"run {command} again"
    assert context.run(str, Fault("upload_damaged", {"path": "/a"})).endswith(f"Run {command} again")


def test_without_pulumi_a_warning_is_only_printed() -> None:
    done = subprocess.run([sys.executable, "-c", WARN], cwd=PROJECT, capture_output=True, text=True, check=True)
    assert done.stderr.endswith("delete /opt/etcd on m1\n")


@pytest.mark.parametrize(
    ("arguments", "has_progress", "resources"),
    [
        (["converge"], True, ["c-rollout"]),
        (["leave", "m2"], True, ["c-m2-membership"]),
        (["converge"], False, []),
        (["status"], True, []),
    ],
)
def test_a_reason_that_progress_would_bury_is_reported_for_its_resource(
    arguments: list[str], has_progress: bool, resources: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    reported = []
    monkeypatch.setattr(diagnostics, "report_to_engine", lambda *message: reported.append(message))
    monkeypatch.setattr(failures, "has_printed_progress", lambda: has_progress)
    _, options = parse_arguments(arguments)
    with pytest.raises(OperationError), failures.reason_first(options, '{"stack": "o/p/s", "cluster": "c"}'):
        raise OperationError("m2 is down")
    prefix = "urn:pulumi:s::p::etcd-cluster:index:Cluster$etcd:cluster:Cluster$command:local:Command::"
    assert reported == [("m2 is down", "ERROR", prefix + name) for name in resources]
