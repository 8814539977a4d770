"""Connects the product to the simulated world. Only what leaves the process is replaced: SSH, and `pulumi`."""

import asyncio
import importlib
import json
import os
from collections.abc import Iterator
from contextlib import closing, contextmanager, nullcontext
from functools import cache
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.apply.interrupt import Interrupts
from etcd_cluster.config.parse import parse
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.observe.client_hosts.parse import parse_client_host
from etcd_cluster.observe.parse import parse_host
from etcd_cluster.plan.preview.preview import Preview, preview
from etcd_cluster.snapshot.contents import SnapshotContents
from etcd_cluster.stack.deletions import DELETE_VOLUMES, HOSTS_LOST
from etcd_cluster.stack.pulumi_run import PLUGIN, PulumiRun, current_run
from etcd_cluster.state.accounts import Accounts
from etcd_cluster.state.health import health_issues
from etcd_cluster.workflows.destroy.last_backup import WAIVER
from etcd_cluster.workflows.status.model import ClusterStatus, with_edits
from tests.walk.hosts import Connections, Run
from tests.walk.layout import check_status
from tests.walk.preflight import run_preflight
from tests.walk.stack import STACK, Configuration, written
from tests.walk.world import World

runs: list[Run] = []  # the last one is the command that runs now
previews: list[RefusalError] = []  # the refusal of the last one: Pulumi gets only its text
folders: list[Path] = []  # the last one is the project directory of the simulation
_parents: list[SimpleNamespace] = []  # the parent processes of the command that runs now


@cache
def _spec(configuration: Configuration) -> ClusterSpec:
    return parse(written(configuration))


def _configured(*_: object) -> ClusterSpec:
    configuration = runs[-1].world.configuration
    clients = {"clients": configuration.clients, "check": configuration.check}
    clients["update_kubeadm_config"] = configuration.update_kubeadm_config
    keys = {"vms": configuration.vms, "on_leave": configuration.on_leave, "protect_data": configuration.protect_data}
    return _spec(Configuration(configuration.members, configuration.version, **keys, **clients))


def connections(targets, *_: object, **__: object) -> Connections:
    return Connections(runs[-1], targets)


async def _contents(name: str, *_: object) -> SnapshotContents:
    world = runs[-1].world
    data = world.snapshots[world.machines[name].restore.snapshot]
    minor = f"3.{data.minor}" if data.minor > 5 else ""
    if not data.users.is_enabled:
        return SnapshotContents(minor=minor)
    return SnapshotContents(minor=minor, accounts=Accounts(users=data.users.roles_of), auth_switch=1)


def _preview(seen, desired, *more: object) -> Preview:
    found = preview(seen, desired, *more)
    if found.refusal:
        problem = found.refusal.removesuffix(problem_with_fix("", found.fix)).rstrip()
        previews[:] = [RefusalError(problem, *found.fix, issues=health_issues(seen, desired))]
    return found


def _checked_status(*arguments) -> ClusterStatus:
    status = with_edits(*arguments)
    check_status(status)
    return status


def _no_connection(*_: object, **__: object) -> None:
    raise NotImplementedError("a module opens real SSH connections: add it to STAND_INS in tests/walk/edges.py")


def _passed_preflight(desired, member: str | None, **_: object) -> list[object]:
    for name in [member] if member else desired.names:
        run_preflight(runs[-1], desired, name)
    return []


def _process(*arguments: str) -> SimpleNamespace:
    return SimpleNamespace(cmdline=lambda: arguments, create_time=lambda: runs[-1].started_at, terminal=lambda: None)


@contextmanager
def started_by_pulumi(*, is_command: bool = True) -> Iterator[None]:
    """In this context, a command or the program finds Pulumi among its parent processes. Otherwise it was typed."""
    outside = [*_parents]
    _parents[:] = [*[_process(PLUGIN, "127.0.0.1:1")] * is_command, _process("pulumi", runs[-1].verb)]
    current_run.cache_clear()
    try:
        yield
    finally:
        _parents[:] = outside
        current_run.cache_clear()


@contextmanager
def with_confirmations(world: World) -> Iterator[None]:
    """Set the variables with which the administrator has waived checks of a destroy."""
    variables = {
        HOSTS_LOST.variable: "c" * world.is_loss_confirmed,
        DELETE_VOLUMES.variable: "c" * world.is_deletion_confirmed,
        WAIVER: "yes" * world.is_last_backup_waived,
    }
    with mock.patch.dict(os.environ, {name: value for name, value in variables.items() if value}):
        yield


def _without_lock(*arguments):
    return arguments[-1]()


async def _at_once(function, *arguments: object) -> object:
    return function(*arguments)


STAND_INS = {
    "etcd_cluster.components.bridge.probe:preview": _preview,
    "etcd_cluster.apply.members.departures:Connections": connections,
    "etcd_cluster.apply.members.departures:run_preflight": lambda *arguments: run_preflight(runs[-1], *arguments),
    "etcd_cluster.workflows.members.vacate:Connections": connections,
    "etcd_cluster.workflows.destroy.check_logins:Connections": connections,
    "etcd_cluster.cli.preflight.checks:Connections": connections,
    "etcd_cluster.cli.shared.verdict:Connections": connections,
    "etcd_cluster.components.bridge.probe:Connections": connections,
    "etcd_cluster.cli.shared.on_hosts:Connections": connections,
    "etcd_cluster.cli.restore.command:Connections": connections,
    "etcd_cluster.workflows.restore.prepare:read_on_host": _contents,
    "etcd_cluster.stack.export:export_stack": lambda *_, **__: runs[-1].world.stack.exported(),
    "etcd_cluster.stack.current_config:read_without_secrets": lambda *_, **__: written(runs[-1].world.configuration),
    "etcd_cluster.components.stack.neighbours:own_name": lambda: STACK,
    "etcd_cluster.components.engine.messages:RefusedRunError": lambda refusal: refusal,
    "etcd_cluster.cli.preflight.checks:run_preflight": _passed_preflight,
    "etcd_cluster.workflows.report.sections:_pulumi_output": lambda *_: "",
    "psutil:Process": lambda: SimpleNamespace(parents=lambda: _parents),
    "asyncssh:connect": _no_connection,
    "etcd_cluster.stack.renamed:read_stack_names": list,
    "etcd_cluster.stack.current_config:read_valid_spec": _configured,
    # The engine of the walk repeats a command whose refusal is retryable, and runs one command at a time.
    "etcd_cluster.cli.shared.gate:change_under_lock": _without_lock,
    "secrets:token_hex": lambda _: f"{runs[-1].world.count():08x}",
    "etcd_cluster.cli.status.show:with_edits": _checked_status,
    # These only save time.
    "etcd_cluster.observe.cluster:parse_host": cache(parse_host),
    "etcd_cluster.observe.client_hosts.parse:parse_client_host": cache(parse_client_host),
    "asyncio:to_thread": _at_once,
    "os:fsync": lambda _: None,
}


@contextmanager
def simulated(folder: Path) -> Iterator[None]:
    """In this context, commands work on simulated hosts. Their files on the operator's machine are in `folder`."""
    with pytest.MonkeyPatch.context() as patch, closing(asyncio.new_event_loop()) as loop:
        # No signal comes in a walk, and their handlers take a tenth of its time.
        patch.setattr(asyncio, "run", loop.run_until_complete)
        patch.setattr(Interrupts, "handled", nullcontext)
        patch.setattr(PulumiRun, "report", lambda *_, **__: False)  # so messages are printed
        patch.chdir(folder)
        folders[:] = [folder]
        for variable in ("XDG_STATE_HOME", "XDG_CACHE_HOME"):
            patch.setenv(variable, str(folder))
        patch.setenv("PULUMI_COMMAND_STDOUT", json.dumps({}))
        for place, stand_in in STAND_INS.items():
            module, _, name = place.partition(":")
            patch.setattr(importlib.import_module(module), name, stand_in)
        yield
