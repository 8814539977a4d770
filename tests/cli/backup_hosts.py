"""Hosts for the commands for backups: a real SSH server and real shells, in one directory."""

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from etcd_cluster.ssh.connections import Connections
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.backups import store
from tests.ssh.servers import host, target
from tests.ssh.servers import run as connected

NEW = {"id": "4f0c21ab", "time": "1970-01-01T10:00:00Z", "member": "m2", "revision": 7, "size": 1 << 20}
OLD = NEW | {"id": "99aa0011", "time": "1970-01-01T04:00:00Z", "version": "3.6.16"}
DRILL = {"id": "99aa0011", "time": "1970-01-01T11:00:00Z", "ended": "passed", "seconds": 34, "reason": ""}
ENDLESS = 'trap "echo interrupted >$0.log; exit 1" INT; echo started >$0.log; while :; do sleep 0.1; done'


def observed(monkeypatch: pytest.MonkeyPatch, seen: Observation) -> None:
    async def observe(*_: object) -> Observation:
        return seen

    monkeypatch.setattr(store, "observe", observe)


@asynccontextmanager
async def connections() -> AsyncIterator[Connections]:
    try:
        async with host() as there:
            targets = [target(name, there.host.port) for name in ("m1", "m2", "m3")]
            async with connected("one@here", *targets) as hosts:
                yield hosts
    finally:  # the server waits for its shells
        if left := asyncio.all_tasks() - {asyncio.current_task()}:
            await asyncio.wait(left, timeout=10)


def appears(log: Path, text: str) -> bool:
    until = time.monotonic() + 10
    while time.monotonic() < until:
        if log.exists() and text in log.read_text():
            return True
        time.sleep(0.05)
    return False
