"""Locks hosts against other runs.

A process on each host keeps the lock for as long as it receives heartbeats from this run. So a run that dies for any
reason releases its locks, and no cleanup is necessary.
"""

import asyncio
from collections.abc import Iterable

from etcd_cluster.operations.errors import RefusalError, UnreachableError
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts, Session
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.fixes import AFTER_THAT_RUN

HEARTBEAT_TIMEOUT = 30  # seconds without a heartbeat after which a host releases the lock of a run
BEATS = 6  # heartbeats in that time
PAUSE = 0.5  # seconds between two attempts to lock a host that another run has locked
BRIEF = 10.0  # seconds that a run may wait for a host while it has locked hosts that come later in the order of names
HELD = "held"  # the first line of lock_host.sh if this run has the lock


class HostLocks:
    """The hosts that this run has locked. `end` unlocks them."""

    def __init__(self, hosts: Hosts, run: str, seconds: float) -> None:
        self._hosts, self.run, self._seconds = hosts, run, seconds
        self._sessions: dict[str, Session] = {}
        self._heartbeats: asyncio.Task[None] | None = None

    def __contains__(self, name: str) -> bool:
        """Whether this run has ever locked the host."""
        return name in self._sessions

    async def take(self, names: Iterable[str]) -> bool:
        """Locks these hosts. Returns whether a lock is new: then an earlier observation of that host may be outdated.

        Skips unreachable hosts. Raises RefusalError with the signature of another run if that run does not end in time.
        """
        left = sorted(set(names) - self._locked)
        taken = False
        while left:
            opened = dict(zip(left, await asyncio.gather(*map(self._try, left)), strict=True))
            busy = next(
                (name for name, one in opened.items() if one and one.first_line != HELD), ""
            )
            # Hosts are locked in the order of their names. A run waits for long only for a host that comes after all
            # hosts that it has locked, so two runs cannot wait for each other.
            ours = {name: one for name, one in opened.items() if one and one.first_line == HELD}
            early = {name: one for name, one in ours.items() if not busy or name < busy}
            await asyncio.gather(*(one.end() for name, one in ours.items() if name not in early))
            taken = self._add(early) or taken
            if not busy:
                break
            session = await self._wait_for(busy, self._patience(busy))
            taken = self._add({busy: session} if session else {}) or taken
            left = [name for name in left if name > busy]
        return taken

    async def end(self) -> None:
        """Unlocks all hosts."""
        if self._heartbeats:
            self._heartbeats.cancel()
        await asyncio.gather(*(session.end() for session in self._sessions.values()))

    def _patience(self, name: str) -> float:
        return self._seconds if name > max(self._locked, default="") else min(self._seconds, BRIEF)

    @property
    def _locked(self) -> set[str]:
        return {name for name, session in self._sessions.items() if session.is_open}

    def _add(self, sessions: dict[str, Session]) -> bool:
        self._sessions |= sessions
        if self._sessions and self._heartbeats is None:
            self._heartbeats = asyncio.create_task(self._send_heartbeats())
        return bool(sessions)

    async def _try(self, name: str) -> Session | None:
        """The session, which has the lock or reports the run that has it; None if the host is unreachable."""
        script = Script("lock_host", {"RUN": self.run, "SILENCE": str(HEARTBEAT_TIMEOUT)})
        try:
            return await self._hosts.open_session(name, script)
        except UnreachableError:
            return None

    async def _wait_for(self, name: str, seconds: float) -> Session | None:
        """The session when the host is unlocked; None if the host becomes unreachable."""
        clock = asyncio.get_running_loop().time
        until, reported = clock() + seconds, ""
        while (session := await self._try(name)) and session.first_line != HELD:
            other = session.first_line.removeprefix("busy ") or "another run"
            # After a broken connection of this run, the host keeps the old lock until the heartbeats are missing.
            if clock() > until + (HEARTBEAT_TIMEOUT if other == self.run else 0):
                raise RefusalError(f"{name} is locked by {other}.", AFTER_THAT_RUN)
            if other not in {reported, self.run}:
                print_progress(f"waiting: {name} is locked by {other}")
                until, reported = clock() + seconds, other
            await asyncio.sleep(PAUSE)
        return session

    async def _send_heartbeats(self) -> None:
        while True:
            await asyncio.sleep(HEARTBEAT_TIMEOUT / BEATS)
            for session in self._sessions.values():
                session.keepalive()
