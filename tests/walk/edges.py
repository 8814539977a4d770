"""Connects the product to the simulated world. Only what leaves the process is replaced: SSH, `pulumi` and virsh."""

import importlib
import math
import pkgutil
import sys
from collections.abc import Coroutine, Iterator
from contextlib import closing, contextmanager, nullcontext
from datetime import datetime
from functools import cache, lru_cache
from pathlib import Path

import pytest

import etcd_cluster
from etcd_cluster.apply.interrupt import Interrupts
from etcd_cluster.observe.client_hosts.parse import parse_client_host
from etcd_cluster.observe.parse import parse_host
from etcd_cluster.snapshot.contents import SnapshotContents
from etcd_cluster.ssh import connections as ssh
from etcd_cluster.stack.current_config import parse_spec
from etcd_cluster.stack.defaults import _has_safe_defaults
from etcd_cluster.stack.pulumi_run import PulumiRun
from etcd_cluster.state.accounts import Accounts
from etcd_cluster.workflows.status.model import ClusterStatus, with_edits
from tests.simulated_libvirt.programs import simulated_programs
from tests.simulated_pulumi.loop import SimulatedLoop
from tests.walk.hosts import Connections, Run
from tests.walk.layout import check_status
from tests.walk.periods import time_of
from tests.walk.program import advice, cli
from tests.walk.vms import Members

runs: list[Run] = []  # the last one is the command that runs now
folders: list[Path] = []  # the last one is the project directory of the simulation


def connections(targets, *_: object, **__: object) -> Connections:
    return Connections(runs[-1], targets)


async def _contents(name: str, *_: object) -> SnapshotContents:
    world = runs[-1].world
    data = world.snapshots[world.machines[name].restore.snapshot]
    minor = f"3.{data.minor}" if data.minor > 5 else ""
    if not data.users.is_enabled:
        return SnapshotContents(minor=minor)
    return SnapshotContents(minor=minor, accounts=Accounts(users=data.users.roles_of), auth_switch=1)


def _checked_status(*arguments) -> ClusterStatus:
    status = with_edits(*arguments)
    check_status(status)
    return status


def _no_connection(*_: object, **__: object) -> None:
    raise NotImplementedError("a module opens real SSH connections: add it to STAND_INS in tests/walk/edges.py")


def _was_created_with_safe_defaults(*arguments) -> bool:
    """Let a cluster have the defaults of 0.10.0, which only that release can record."""
    return runs[-1].world.configuration.has_safe_defaults and _has_safe_defaults(*arguments)


class _Clock(datetime):
    @classmethod
    def now(cls, _zone: object = None) -> datetime:
        return time_of(runs[-1].world.hours)


def _without_lock(*arguments):
    return arguments[-1]()


def _run_coroutine(work: Coroutine) -> object:
    """Stand in for `asyncio.run`, whose selector, threads and signal handlers take a tenth of a command's time."""
    with closing(SimulatedLoop(lambda: False)) as loop:
        try:
            return loop.run_until_complete(work)
        finally:
            loop.end_tasks()


STAND_INS = {
    "asyncssh:connect": _no_connection,
    "etcd_cluster.preflight.run:Uploads": connections,
    "etcd_cluster.workflows.restore.prepare:read_on_host": _contents,
    "etcd_cluster.stack.pulumi_cli:_run": lambda arguments, *_, **__: cli.answer(runs[-1], arguments),
    "psutil:Process": cli.this_process,
    "etcd_cluster.stack.defaults:_has_safe_defaults": _was_created_with_safe_defaults,
    "etcd_cluster.components.cluster.promotion:datetime": _Clock,
    "secrets:token_hex": lambda _: f"{runs[-1].world.count():08x}",
    # The engine runs one command at a time, and repeats one that waits for another. So commands share no facts.
    "etcd_cluster.cli.shared.gate:change_under_lock": _without_lock,
    "etcd_cluster.stack.cache:STARTED_AT": math.inf,
    "etcd_cluster.preflight.run:STARTED_AT": math.inf,
    # These only watch.
    "etcd_cluster.cli.status.show:with_edits": _checked_status,
    **advice.WATCHERS,
    # These only save time.
    "etcd_cluster.observe.cluster:parse_host": lru_cache(parse_host),
    "etcd_cluster.observe.client_hosts.parse:parse_client_host": lru_cache(parse_client_host),
    "etcd_cluster.stack.current_config:parse_spec": lru_cache(parse_spec),
    "asyncio:run": _run_coroutine,
    "os:fsync": lambda _: None,
}


@cache
def _users_of_ssh() -> list[str]:
    """Return every module of the product that has the class `Connections`. None may be imported later."""
    for module in pkgutil.walk_packages(etcd_cluster.__path__, "etcd_cluster."):
        if not module.name.endswith("__main__") and ".project." not in module.name:
            importlib.import_module(module.name)
    own = (name for name in sys.modules if name.startswith("etcd_cluster."))
    return [name for name in own if vars(sys.modules[name]).get("Connections") is ssh.Connections]


@contextmanager
def simulated(folder: Path) -> Iterator[None]:
    """In this context, commands work on simulated hosts. Their files on the operator's machine are in `folder`."""
    stand_ins = {f"{module}:Connections": connections for module in _users_of_ssh()} | STAND_INS
    with (
        pytest.MonkeyPatch.context() as patch,
        simulated_programs(lambda: (runs[-1].world.hypervisors, Members(runs[-1].world))),
    ):
        patch.setattr(Interrupts, "handled", nullcontext)  # no signal comes in a walk
        patch.setattr(PulumiRun, "report", lambda *_, **__: False)  # so messages are printed
        patch.chdir(folder)
        folders[:] = [folder]
        for variable in ("XDG_STATE_HOME", "XDG_CACHE_HOME"):
            patch.setenv(variable, str(folder))
        patch.setenv("PULUMI_COMMAND_STDOUT", "{}")
        patch.delenv("SSH_AUTH_SOCK", raising=False)
        for place, stand_in in stand_ins.items():
            module, _, name = place.partition(":")
            patch.setattr(importlib.import_module(module), name, stand_in)
        yield
