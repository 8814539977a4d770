"""Locks hosts against other runs.

A process on each host holds the lock for as long as it receives heartbeats from this run. So a run
that dies for any reason releases its locks, and no cleanup is necessary.

Hosts are locked in name order. To prevent deadlocks, a run waits a long time only for a host that
sorts after all hosts that it has locked. Only the host measures the time since the last heartbeat,
so no clocks are compared.
"""

import asyncio
from collections.abc import Iterable

from etcd_cluster.advice.errors import RefusalError, UnreachableError
from etcd_cluster.advice.fixes import AFTER_THAT_RUN
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.interface import Hosts, Session
from etcd_cluster.ssh.script import Script

HEARTBEAT_TIMEOUT = 30  # seconds without a heartbeat after which a host releases the lock of a run
BEATS = 6  # heartbeats in that time
PAUSE = 0.5  # seconds between two attempts to lock a host that another run has locked
BRIEF = 10.0  # seconds that a run may wait for a host while it has locked hosts with later names
HELD = "held"  # the first line of lock_host.sh if this run has the lock


class HostLocks:
    """The hosts that this run has locked. `end` unlocks them."""

    def __init__(self, hosts: Hosts, run: str, seconds: float) -> None:
        self.run = run
        self._hosts = hosts
        self._seconds = seconds
        self._sessions: dict[str, Session] = {}
        self._heartbeats: asyncio.Task[None] | None = None

    def __contains__(self, name: str) -> bool:
        """Return whether this run has ever locked the host."""
        return name in self._sessions

    async def take(self, names: Iterable[str]) -> bool:
        """Lock these hosts, skipping unreachable ones, and return whether any lock is new.

        After a new lock, an earlier observation of that host may be outdated. Raise RefusalError,
        identifying the other run, if it does not release a lock in time.
        """
        unlocked = sorted(set(names) - self._locked_names)
        has_new_lock = False
        while unlocked:
            sessions, busy_host = await self._lock_until_busy(unlocked)
            for name, session in sessions.items():
                self._keep_lock(name, session)
                has_new_lock = True
            if not busy_host:
                break
            awaited = await self._wait_for_lock(busy_host, self._patience(busy_host))
            if awaited:
                self._keep_lock(busy_host, awaited)
                has_new_lock = True
            unlocked = [name for name in unlocked if name > busy_host]
        return has_new_lock

    async def end(self) -> None:
        """Unlock all hosts."""
        if self._heartbeats:
            self._heartbeats.cancel()
        await asyncio.gather(*(session.end() for session in self._sessions.values()))

    async def _lock_until_busy(self, names: list[str]) -> tuple[dict[str, Session], str]:
        """Lock the hosts in `names` up to the first one that another run has locked.

        Return the sessions that hold the locks, and the name of that busy host, or "" if there is
        none. All hosts are tried concurrently, and those after the busy host are unlocked again.
        """
        sessions = await asyncio.gather(*map(self._try_lock, names))
        locks: dict[str, Session] = {}
        too_early: list[Session] = []
        busy_host = ""
        for name, session in zip(names, sessions, strict=True):
            if session is None:
                continue
            if session.first_line != HELD:
                busy_host = busy_host or name
            elif busy_host:
                too_early.append(session)
            else:
                locks[name] = session
        await asyncio.gather(*(session.end() for session in too_early))
        return locks, busy_host

    def _patience(self, name: str) -> float:
        if name > max(self._locked_names, default=""):
            return self._seconds
        return min(self._seconds, BRIEF)

    @property
    def _locked_names(self) -> set[str]:
        return {name for name, session in self._sessions.items() if session.is_open}

    def _keep_lock(self, name: str, session: Session) -> None:
        self._sessions[name] = session
        if self._heartbeats is None:
            self._heartbeats = asyncio.create_task(self._send_heartbeats())

    async def _try_lock(self, name: str) -> Session | None:
        """Return a session that holds the lock or reports its holder, or None if unreachable."""
        script = Script("lock_host", {"RUN": self.run, "SILENCE": str(HEARTBEAT_TIMEOUT)})
        try:
            return await self._hosts.open_session(name, script)
        except UnreachableError:
            return None

    async def _wait_for_lock(self, name: str, seconds: float) -> Session | None:
        """Wait for the lock and return its session, or None if the host becomes unreachable."""
        clock = asyncio.get_running_loop().time
        deadline = clock() + seconds
        reported_run = ""
        while True:
            session = await self._try_lock(name)
            if session is None or session.first_line == HELD:
                return session
            other_run = session.first_line.removeprefix("busy ") or "another run"
            # After a broken connection of this run, the host keeps the old lock until it misses
            # the heartbeats.
            extra_seconds = HEARTBEAT_TIMEOUT if other_run == self.run else 0
            if clock() > deadline + extra_seconds:
                raise RefusalError(f"{name} is locked by {other_run}.", AFTER_THAT_RUN)
            if other_run not in {reported_run, self.run}:
                print_progress(f"waiting: {name} is locked by {other_run}")
                deadline = clock() + seconds
                reported_run = other_run
            await asyncio.sleep(PAUSE)

    async def _send_heartbeats(self) -> None:
        while True:
            await asyncio.sleep(HEARTBEAT_TIMEOUT / BEATS)
            for session in self._sessions.values():
                session.keepalive()
