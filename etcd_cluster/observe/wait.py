"""Waits until the cluster passes a health check, or reports the issues."""

import re
from collections.abc import Awaitable, Callable

from etcd_cluster.advice.actions import AGAIN
from etcd_cluster.advice.errors import NotHealthyError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.names import group_by_text
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.inspection import inspect_hosts
from etcd_cluster.observe.links import do_all_links_work
from etcd_cluster.observe.votes import with_votes
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired, DesiredLimits, LimitName
from etcd_cluster.state.health import disagreements, health_issues, repair_action
from etcd_cluster.state.member_list import without_unreachable
from etcd_cluster.state.observed import Observation

IssueFinder = Callable[[Observation, Desired], tuple[HealthIssue, ...]]

STABLE_SECONDS = 1.0  # seconds between the two checks that have to pass
# Seconds between two observations. The pause is never shorter than the observation took,
# because observations need all of the CPU of a slow host.
POLL = 0.2
CRASHES = 3  # restarts during the wait that count as a crash loop
STUCK_SECONDS = 10.0  # how long a member may make no progress
QUIET = 3.0  # seconds until the first progress line
EVERY = 10.0  # seconds between two progress lines
SAME = 60.0  # seconds between two progress lines while nothing changes
NUMBER = re.compile(r"\d+")  # ignored when reasons are compared


async def wait_healthy(
    desired: Desired,
    hosts: Hosts,
    limit: LimitName,
    judge: IssueFinder = health_issues,
    *,
    stable_seconds: float = STABLE_SECONDS,
    first: Observation | None = None,
    tries_links: bool = False,
) -> Observation:
    """Wait for two passing health checks `stable_seconds` apart, and return the last observation.

    Raise NotHealthyError if the timeout named `limit` expires or a member cannot recover. If
    `first` is given, the first check uses it instead of observing the hosts. With `tries_links`,
    connections between members are tested between the two checks, so that the next plan can reuse
    the result.
    """
    observations: list[Observation] = []
    links_worked_at: float | None = None

    async def check() -> tuple[HealthIssue, ...]:
        previous = observations[-1] if observations else None
        observation = first if first and previous is None else await observe(desired, hosts)
        if any(host.has_answered for host in observation.unreachable):  # others may be booting
            observation = await with_votes(observation, desired, hosts)
        if silent := _silent_in_both(previous, observation):
            inspections = await inspect_hosts(silent, desired, hosts, whole=False)
            observation = copy_with(observation, inspections=inspections)
        observations.append(observation)
        return judge(observation, desired) or disagreements(observation, previous, desired)

    async def try_links() -> None:
        nonlocal links_worked_at
        have_worked = tries_links and await do_all_links_work(observations[-1], desired, hosts)
        links_worked_at = hosts.clock() if have_worked else None

    await wait_until(check, hosts, desired.limits, limit, stable_seconds, in_pause=try_links)
    return copy_with(observations[-1], links_worked_at=links_worked_at)


def _silent_in_both(previous: Observation | None, observation: Observation) -> list[str]:
    """Return the members that run without answering clients in both observations."""
    before = {host.name for host in previous.hosts if host.runs_without_answer} if previous else ()
    return [
        host.name for host in observation.hosts if host.runs_without_answer and host.name in before
    ]


async def wait_for_reachable(
    before: Observation, desired: Desired, hosts: Hosts, limit: LimitName
) -> Observation:
    """Wait until all members are healthy, except those that were unreachable in `before`."""
    healthy = await wait_healthy(without_unreachable(before, desired), hosts, limit)
    return copy_with(healthy, unreachable=before.unreachable)


async def wait_until(
    check: Callable[[], Awaitable[tuple[HealthIssue, ...]]],
    hosts: Hosts,
    limits: DesiredLimits,
    limit: LimitName,
    stable_seconds: float = STABLE_SECONDS,
    *,
    limit_per_issue: bool = False,
    in_pause: Callable[[], Awaitable[None]] | None = None,
) -> None:
    """Wait until `check` reports no issues for `stable_seconds`, or raise NotHealthyError.

    `limit` names the timeout in `limits` for the whole wait. With `limit_per_issue`, the timeout
    restarts whenever the issues change. `in_pause` is called at the start of the stable period,
    right after `check` first passes.
    """
    began = hosts.clock()
    passing_since: float | None = None
    last_reasons: set[str] = set()
    first_restarts: dict[str, int] = {}  # by member: its count of restarts at its first issue
    stuck_since: dict[str, float] = {}  # by member
    progress = _Progress(began, numbers_count=limit_per_issue)
    while True:
        check_began = hosts.clock()
        issues = await check()
        now = hosts.clock()
        stuck_since = {
            one.member: stuck_since.get(one.member, now) for one in issues if one.is_stuck
        }
        if not issues:
            if passing_since is None:
                passing_since = now
                if in_pause:
                    await in_pause()
            elif now - passing_since >= stable_seconds:
                return
            await hosts.sleep(max(passing_since + stable_seconds - hosts.clock(), 0.01))
            continue

        passing_since = None
        reasons = {issue.message for issue in issues}
        if limit_per_issue and reasons != last_reasons:
            began = now
        last_reasons = reasons
        for issue in issues:
            first_restarts.setdefault(issue.member, issue.restarts)
        stuck = [name for name, since in stuck_since.items() if now - since >= STUCK_SECONDS]
        _raise_if_hopeless(issues, first_restarts, stuck)
        seconds_left = limits.seconds(limit) - (now - began)
        if seconds_left <= 0:
            problem = f"not all members became healthy within {limits.described(limit)}"
            raise not_healthy_error(problem, issues)
        progress.report(issues, now, limit, left=seconds_left)
        await hosts.sleep(max(POLL, now - check_began))


def _raise_if_hopeless(
    issues: tuple[HealthIssue, ...], first_restarts: dict[str, int], stuck: list[str]
) -> None:
    """Raise NotHealthyError if a member keeps crashing or cannot recover without a repair."""
    crashing = [
        issue.member for issue in issues if issue.restarts >= first_restarts[issue.member] + CRASHES
    ]
    if crashing:
        raise not_healthy_error(f"etcd on {', '.join(crashing)} crashes repeatedly", issues)
    broken = [issue.member for issue in issues if issue.final or issue.member in stuck]
    if broken:
        problem = f"{', '.join(broken)} cannot become healthy without a repair"
        raise not_healthy_error(problem, issues)


def not_healthy_error(problem: str, issues: tuple[HealthIssue, ...]) -> NotHealthyError:
    """Return the error that lists these health issues below `problem`, with their fix."""
    fix = fix_option(repair_action(issues), AGAIN)
    unhealthy = [issue.member for issue in issues]
    return NotHealthyError(
        (f"{problem}:", *issues), fix, issues=issues, unhealthy=unhealthy, heading=problem
    )


class _Progress:
    """Prints each reason for waiting once.

    With `numbers_count`, a reason in which only a number has changed counts as new.
    """

    def __init__(self, began: float, *, numbers_count: bool) -> None:
        self._numbers_count = numbers_count
        self._last_line_at = began + QUIET - EVERY
        self._printed: set[tuple[str, str]] = set()

    def report(
        self, issues: tuple[HealthIssue, ...], now: float, limit: LimitName, *, left: float
    ) -> None:
        reasons = {self._reason(issue): issue for issue in issues}
        new_reasons = group_by_text(
            (issue.member, issue.message)
            for reason, issue in reasons.items()
            if reason not in self._printed
        )
        interval = EVERY if new_reasons else SAME
        if now - self._last_line_at <= interval:
            return
        if new_reasons:
            print_progress(f"waiting: {'; '.join(new_reasons)}")
        else:
            print_progress(f"still waiting, {left:.0f} s of limits.{limit} are left")
        self._last_line_at = now
        self._printed |= reasons.keys()

    def _reason(self, issue: HealthIssue) -> tuple[str, str]:
        if self._numbers_count:
            return issue.member, issue.message
        return issue.member, NUMBER.sub("", issue.topic or issue.message)
