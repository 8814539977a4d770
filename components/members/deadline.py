"""Stops an upload or `install` that has made no progress for `limits.step`.

pulumi-command has no timeout, and ignores `custom_timeouts` once it is connected. So the program
watches the work over a second SSH connection, and ends it on the host. The limit is in no input of
a resource, so changing it installs nothing again.
"""

import asyncio
import time
from contextlib import suppress
from dataclasses import dataclass
from typing import Self

import pulumi

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.bridge.operation_input import resolve_member
from etcd_cluster.components.engine import messages
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.remote.shell_input import READER_MARK
from etcd_cluster.config.limits import Limits
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredLimits

CHECKS = 5  # within `limits.step`. Work that ends before the first one needs no connection
BUSY = 0.1  # of one CPU. A program that polls for a lock uses less


@dataclass(frozen=True, kw_only=True)
class Activity:
    """What the processes of an upload or installation have done since they started."""

    written: int  # bytes
    cpu_seconds: float
    programs: str

    @classmethod
    def read(cls, printed: str) -> Self | None:
        """Parse the output of watch_work.sh. Return None if it found no process."""
        match printed.split():
            case [written, ticks, *programs] if (written + ticks).isdecimal():
                names = ", ".join(dict.fromkeys(programs))
                return cls(written=int(written), cpu_seconds=int(ticks) / 100, programs=names)
        return None


def has_progressed(before: Activity | None, now: Activity, elapsed: float, limits: Limits) -> bool:
    """Return whether the work has advanced between two checks, `elapsed` seconds after its start.

    An emulated VM can compute for minutes without writing. An endless loop looks the same, so
    computing counts only until `limits.whole`.
    """
    if before is None or now.written != before.written:
        return True
    is_busy = now.cpu_seconds - before.cpu_seconds >= BUSY * limits.step / CHECKS
    return is_busy and elapsed < limits.whole


class Deadline:
    """Watches one resource while it runs: the upload to the path `upload`, or else `install`."""

    def __init__(self, host: SshTarget, limits: Limits, *, upload: str = "") -> None:
        self._host = host
        self._limits = limits
        self._upload = upload
        self._work = f"the upload of ~/{upload}" if upload else "the installation"
        self._limit = f"limits.step, {limits.step:g} s"
        self._task: asyncio.Task[None] | None = None
        self._stopping = asyncio.Lock()
        self._began = 0.0

    @property
    def _elapsed(self) -> float:
        return time.monotonic() - self._began

    def hooks(self, resource: str) -> pulumi.ResourceHookBinding:
        """Return the hooks that start and end the watch."""

        async def start(_: pulumi.ResourceHookArgs) -> None:
            self._task = asyncio.create_task(self.watch())

        async def end(_: object) -> None:
            async with self._stopping:  # the resource fails before all its processes have ended
                if self._task:
                    self._task.cancel()

        async def fail(arguments: pulumi.ErrorHookArgs) -> bool:
            await end(arguments)
            return False  # do not try again

        before = pulumi.ResourceHook(f"{resource}-watch", start)
        after = pulumi.ResourceHook(f"{resource}-watched", end)
        return pulumi.ResourceHookBinding(
            before_create=[before],
            before_update=[before],
            after_create=[after],
            after_update=[after],
            on_error=[pulumi.ErrorHook(f"{resource}-watch-failed", fail)],
        )

    async def watch(self) -> None:
        """Check the work regularly, and stop it when it has made no progress for `limits.step`."""
        self._began, last, idle_checks = time.monotonic(), None, 0
        while True:
            await asyncio.sleep(self._limits.step / CHECKS)
            idle_checks += 1
            activity = await self._read_activity()
            if activity and has_progressed(last, activity, self._elapsed, self._limits):
                idle_checks = 0
            last = activity or last
            if activity and idle_checks >= CHECKS:
                await self._stop(activity)
                idle_checks = 0
            elif idle_checks == CHECKS:
                messages.warn(
                    f"{self._host.name}: {self._work} has shown no progress within {self._limit}, "
                    "and cannot be stopped, because the host does not report it.\n"
                    f"If the host hangs, reboot it. Then run {quoted_pulumi('up')} again."
                )

    async def _stop(self, activity: Activity) -> None:
        async with self._stopping:
            messages.report_error(
                f"{self._host.name}: {self._work} made no progress within {self._limit}, "
                f"and was stopped. It was running: {activity.programs or 'bash'}.\n"
                "Fix the cause on that host, or increase limits.step. "
                f"Then run {quoted_pulumi('up')} again."
            )
            await self._read_activity(STOP="yes")

    async def _read_activity(self, **values: str) -> Activity | None:
        """Run watch_work.sh. Return None if the host or the work cannot be observed."""
        from etcd_cluster.ssh.connections import Connections  # noqa: PLC0415  slow to import

        age = f"{self._elapsed + self._limits.observe:.0f}"  # the script starts after the login
        values |= {"UPLOAD": self._upload, "MARK": READER_MARK, "AGE": age}
        script = Script("watch_work", values)
        limits = DesiredLimits(observe=self._limits.observe, step=self._limits.step)
        if target := await resolve_member(self._host):
            with suppress(OperationError):
                async with Connections((target,), limits, patience=0) as hosts:
                    return Activity.read(await hosts.run(target.name, script))
        return None
