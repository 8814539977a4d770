"""Connects the product to the simulated world. Only what leaves the process is replaced: SSH, and `pulumi`."""

import asyncio
import importlib
import json
from collections.abc import Iterator
from contextlib import closing, contextmanager, nullcontext
from functools import cache
from pathlib import Path

import pytest

from etcd_cluster.config.parse import parse
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.apply.interrupt import Interrupts
from etcd_cluster.operations.commands import arguments
from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.observe.parse import read
from etcd_cluster.operations.observe.snapshot import Contents
from etcd_cluster.operations.plan.preview import Preview, preview
from etcd_cluster.operations.sentences import advised
from etcd_cluster.operations.state.health import health_issues
from tests.operations.walk.hosts import Connections, Run
from tests.operations.walk.stack import Configuration, written

runs: list[Run] = []  # the last one is the command that runs now
previews: list[RefusalError] = []  # the refusal of the last one: Pulumi gets only its text


@cache
def _spec(configuration: Configuration) -> ClusterSpec:
    return parse(written(configuration))


def _configured(*_: object) -> ClusterSpec:
    configuration = runs[-1].world.configuration
    return _spec(Configuration(configuration.members, configuration.version))


def _connections(targets, *_: object, **__: object) -> Connections:
    return Connections(runs[-1], targets)


async def _contents(name: str, *_: object) -> Contents:
    world = runs[-1].world
    minor = world.snapshots[world.machines[name].restore.snapshot].minor
    return Contents(minor=f"3.{minor}" if minor > 5 else "")


def _preview(seen, desired, *more: object) -> Preview:
    found = preview(seen, desired, *more)
    if found.refusal:
        problem = found.refusal.removesuffix(advised("", found.fix)).rstrip()
        previews[:] = [RefusalError(problem, *found.fix, issues=health_issues(seen, desired))]
    return found


async def _at_once(function, *arguments: object) -> object:
    return function(*arguments)


STAND_INS = {
    "etcd_cluster.components.cluster.probe:preview": _preview,
    "etcd_cluster.components.cluster.probe:Connections": _connections,
    "etcd_cluster.operations.commands.run:Connections": _connections,
    "etcd_cluster.operations.commands.restore:Connections": _connections,
    "etcd_cluster.operations.commands.restore:read_on_host": _contents,
    "etcd_cluster.operations.stack.export:exported": lambda *_, **__: runs[-1].world.stack.exported(),
    "etcd_cluster.operations.stack.configured:configured": _configured,
    # The engine of the walk repeats a command whose refusal is retryable, and runs one command at a time.
    "etcd_cluster.operations.commands.run:alone": lambda *arguments: arguments[-1](),
    "etcd_cluster.operations.commands.diagnostics:_engine": lambda _: "",
    "secrets:token_hex": lambda _: f"{runs[-1].world.count():08x}",
    # These only save time.
    "etcd_cluster.operations.observe.cluster:read": cache(read),
    "asyncio:to_thread": _at_once,
    "etcd_cluster.operations.commands.arguments:_parser": cache(arguments._parser),
    "os:fsync": lambda _: None,
}


@contextmanager
def simulated(folder: Path) -> Iterator[None]:
    """In this context, commands work on simulated hosts. Their files on the operator's machine are in `folder`."""
    with pytest.MonkeyPatch.context() as patch, closing(asyncio.new_event_loop()) as loop:
        # No signal comes in a walk, and their handlers take a tenth of its time.
        patch.setattr(asyncio, "run", loop.run_until_complete)
        patch.setattr(Interrupts, "handled", nullcontext)
        patch.chdir(folder)
        for variable in ("XDG_STATE_HOME", "XDG_CACHE_HOME"):
            patch.setenv(variable, str(folder))
        patch.setenv("PULUMI_COMMAND_STDOUT", json.dumps({}))
        for place, stand_in in STAND_INS.items():
            module, _, name = place.partition(":")
            patch.setattr(importlib.import_module(module), name, stand_in)
        yield
