"""Waits until the cluster passes a health check, or reports the issues."""

import re
from collections.abc import Awaitable, Callable

from etcd_cluster.operations.errors import NotHealthyError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.desired import Desired, DesiredLimits, LimitName
from etcd_cluster.operations.state.fixes import AGAIN, way
from etcd_cluster.operations.state.health import (
    HealthIssue,
    disagreements,
    health_issues,
    repair_action,
)
from etcd_cluster.operations.state.names import group_by_text
from etcd_cluster.operations.state.observed import Observation

IssueFinder = Callable[[Observation, Desired], tuple[HealthIssue, ...]]

STABLE_SECONDS = 1.0  # seconds between the two checks that have to pass
# Seconds between two observations. The pause is never shorter than the observation took, because observations need all
# of the CPU of a slow host.
POLL = 0.2
CRASHES = 3  # restarts during the wait that count as a crash loop
CONTINUES = "The run continues from the current state."
QUIET, EVERY = 3.0, 10.0  # seconds until the first progress line, and between two of them
SAME = 60.0  # seconds between two progress lines while nothing changes
CHANGING = re.compile(
    r"unit \S+, result \S+,|\d+"
)  # the parts of a reason that do not make it another one


async def wait_healthy(
    desired: Desired,
    hosts: Hosts,
    limit: LimitName,
    judge: IssueFinder = health_issues,
    *,
    stable_seconds: float = STABLE_SECONDS,
    first: Observation | None = None,
) -> Observation:
    """The last observation, when the cluster has passed two health checks this far apart; NotHealthyError otherwise.

    `first` is an observation that was just made. The first check uses it.
    """
    seen: list[Observation] = []

    async def look() -> tuple[HealthIssue, ...]:
        before = seen[-1] if seen else None
        seen.append(first if first and not seen else await observe(desired, hosts))
        return judge(seen[-1], desired) or disagreements(seen[-1], before, desired)

    await wait_until(look, hosts, desired.limits, limit, stable_seconds)
    return seen[-1]


async def wait_until(
    look: Callable[[], Awaitable[tuple[HealthIssue, ...]]],
    hosts: Hosts,
    limits: DesiredLimits,
    limit: LimitName,
    stable_seconds: float = STABLE_SECONDS,
    *,
    limit_per_issue: bool = False,
) -> None:
    """Returns when all checks within `stable_seconds` have passed; NotHealthyError otherwise.

    The limit is for the whole wait. With `limit_per_issue` it starts again whenever the issues change.
    """
    began, passed = hosts.clock(), None
    known: set[str] = set()
    before: dict[str, int] = {}
    progress = _Progress(began, numbers_count=limit_per_issue)
    while True:
        looked = hosts.clock()
        issues = await look()
        now = hosts.clock()
        if issues:
            passed = None
            if limit_per_issue and known != (known := {issue.words for issue in issues}):
                began = now
            for issue in issues:
                before.setdefault(issue.member, issue.restarts)
            late = now - began >= limits.seconds(limit)
            if why := _hopeless(issues, before) or (late and _late(limits.described(limit))):
                raise _not_healthy(why, issues)
            progress.report(issues, now, limit, left=limits.seconds(limit) - (now - began))
        elif passed is not None and now - passed >= stable_seconds:
            return
        else:
            passed = passed if passed is not None else now
        pause = (
            max(POLL, now - looked)
            if passed is None
            else max(passed + stable_seconds - hosts.clock(), 0.01)
        )
        await hosts.sleep(pause)


class _Progress:
    """Prints each reason of a wait once. With `numbers_count`, another number is progress, and so another reason."""

    def __init__(self, began: float, *, numbers_count: bool) -> None:
        self._numbers_count = numbers_count
        self._reported = began + QUIET - EVERY
        self._said: set[tuple[str, str]] = set()

    def report(
        self, issues: tuple[HealthIssue, ...], now: float, limit: LimitName, *, left: float
    ) -> None:
        reasons = {(issue.member, self._reason(issue.words)): issue for issue in issues}
        new = group_by_text(
            (issue.member, issue.words)
            for reason, issue in reasons.items()
            if reason not in self._said
        )
        if now - self._reported > (EVERY if new else SAME):
            print_progress(
                f"waiting: {'; '.join(new)}"
                if new
                else f"still waiting, {left:.0f} s of limits.{limit} are left"
            )
            self._reported = now
            self._said |= reasons.keys()

    def _reason(self, words: str) -> str:
        return words if self._numbers_count else CHANGING.sub("", words)


def _hopeless(issues: tuple[HealthIssue, ...], before: dict[str, int]) -> str:
    """Why it is useless to wait longer; empty if the members may still become healthy."""
    if crashing := [
        issue.member for issue in issues if issue.restarts >= before[issue.member] + CRASHES
    ]:
        return f"etcd on {', '.join(crashing)} crashes repeatedly"
    if final := [issue.member for issue in issues if issue.final]:
        return f"{', '.join(final)} cannot become healthy without a repair"
    return ""


def _late(limit: str) -> str:
    return f"not all members became healthy within {limit}"


def _not_healthy(why: str, issues: tuple[HealthIssue, ...]) -> NotHealthyError:
    details = "".join(f"{issue}\n" for issue in issues)
    fix = way(repair_action(issues), AGAIN, note=CONTINUES)
    return NotHealthyError(
        f"{why}:\n{details}", fix, issues=issues, unhealthy=(issue.member for issue in issues)
    )
