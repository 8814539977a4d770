"""The order in which runs lock the same hosts."""

import asyncio
from dataclasses import dataclass, field

import pytest

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.ssh import host_lock
from etcd_cluster.ssh.host_lock import HostLocks
from etcd_cluster.ssh.script import Script


@dataclass
class Lock:
    """The session of a fake host that only records which run has the lock."""

    holders: dict[str, str]
    name: str
    first_line: str
    is_open: bool = True

    def keepalive(self) -> None:
        """Does nothing."""

    async def end(self) -> None:
        if self.holders.pop(self.name, None):
            self.is_open = False


@dataclass
class Locks:
    """Fake hosts that only record which run has the lock."""

    holders: dict[str, str] = field(default_factory=dict)

    async def open_session(self, name: str, script: Script) -> Lock:
        run = script.values["RUN"]
        other = self.holders.setdefault(name, run)
        return Lock(self.holders, name, "held" if other == run else f"busy {other}")


@pytest.mark.slow
def test_two_runs_that_reach_different_hosts_do_not_block_each_other_for_ever(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(host_lock, "BRIEF", 0.2)

    async def use() -> None:
        hosts = Locks()
        first, second = (HostLocks(hosts, run, 60) for run in ("one@here", "two@there"))
        await first.take(["m2"])
        waiting = asyncio.create_task(second.take(["m1", "m2"]))
        await asyncio.sleep(0.1)
        with pytest.raises(RefusalError, match="m1 is locked by two@there"):
            await first.take(["m1", "m2"])
        await first.end()
        assert await waiting
        assert hosts.holders == {"m1": "two@there", "m2": "two@there"}
        await second.end()

    asyncio.run(use())
