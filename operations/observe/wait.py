"""Waits until the cluster passes a health check, or reports the issues."""

from collections.abc import Awaitable, Callable

from etcd_cluster.operations.errors import NotHealthyError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.progress import say
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.desired import Desired, LimitName, Limits
from etcd_cluster.operations.state.fixes import AGAIN, way
from etcd_cluster.operations.state.health import HealthIssue, disagreements, health_issues, repair
from etcd_cluster.operations.state.observed import Observation

Judge = Callable[[Observation, Desired], tuple[HealthIssue, ...]]

STABLE_SECONDS = 1.0  # seconds between the two checks that have to pass
# Seconds between two observations. The pause is never shorter than the observation took, because observations need all
# of the CPU of a slow host.
POLL = 0.2
CRASHES = 3  # restarts during the wait that count as a crash loop
CONTINUES = "The run continues from the current state."
QUIET, EVERY = 3.0, 10.0  # seconds until the first progress line, and between two of them
SAME = 60.0  # seconds between two progress lines while nothing changes


async def wait_healthy(
    desired: Desired,
    hosts: Hosts,
    limit: LimitName,
    judge: Judge = health_issues,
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
    limits: Limits,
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
    reported, last_line = began + QUIET - EVERY, ""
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
            line = "; ".join(issue.headline for issue in issues)
            if now - reported > (EVERY if line != last_line else SAME):
                say(f"waiting: {line}" if line != last_line else f"still waiting, at most {limits.described(limit)}")
                reported, last_line = now, line
        elif passed is not None and now - passed >= stable_seconds:
            return
        else:
            passed = passed if passed is not None else now
        pause = max(POLL, now - looked) if passed is None else max(passed + stable_seconds - hosts.clock(), 0.01)
        await hosts.sleep(pause)


def _hopeless(issues: tuple[HealthIssue, ...], before: dict[str, int]) -> str:
    """Why it is useless to wait longer; empty if the members may still become healthy."""
    if crashing := [issue.member for issue in issues if issue.restarts >= before[issue.member] + CRASHES]:
        return f"etcd on {', '.join(crashing)} crashes repeatedly"
    if final := [issue.member for issue in issues if issue.final]:
        return f"{', '.join(final)} cannot become healthy without a repair"
    return ""


def _late(limit: str) -> str:
    return f"not all members became healthy within {limit}"


def _not_healthy(why: str, issues: tuple[HealthIssue, ...]) -> NotHealthyError:
    details = "".join(f"{issue}\n" for issue in issues)
    fix = way(repair(issues), AGAIN, note=CONTINUES)
    return NotHealthyError(f"{why}:\n{details}", fix, issues=issues, unhealthy=(issue.member for issue in issues))
