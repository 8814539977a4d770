"""Finds all states that faults and killed runs can lead to in a restore."""

from collections import deque
from collections.abc import Callable, Iterator
from functools import cache

from etcd_cluster.plan.steps import Plan, Refusal
from tests.model import disturbances as may
from tests.model.cluster import Cluster
from tests.model.restores import aborting, doing, fresh, restoring
from tests.model.search import Search, report
from tests.model.verdicts import unclear

LONGEST = 12  # steps of a restore


def running(search: Search, size: int) -> Cluster:
    """A healthy cluster that the stack knows."""
    one = may.bare(size)
    while following := search.after(one).done:
        one = following
    [known] = may.remembered(one)
    return known


def disturbed(one: Cluster) -> Iterator[Cluster]:
    """One fault."""
    yield from may.powered(one)
    yield from may.emptied(one)
    yield from may.stopped(one)
    yield from may.alarmed(one)


def after(one: Cluster, *, aborts: bool) -> list[Cluster]:
    """All states that the next step of a restore can lead to, in a run that goes on, begins, or gives up."""
    tokens = {host.restore.token for host in one.hosts if host.restore} | {fresh(one)}
    plans = [restoring(one, token) for token in tokens]
    for refused in (steps for steps in plans if isinstance(steps, Refusal)):
        assert "--abort" in refused.message or not [*unclear(refused)], report(one, refused, [*unclear(refused)])
    if aborts:
        return [state for steps in (*plans, aborting(one)) for state in _after(one, steps)]
    return [_without_way_back(state) for steps in plans for state in _after(one, steps)]


def _without_way_back(one: Cluster) -> Cluster:
    """The hosts as the second release leaves them. These have far fewer states."""
    forgotten = {"undo": "", "saved": None, "aside": None}
    hosts = [host._replace(restore=host.restore._replace(**forgotten)) if host.restore else host for host in one.hosts]
    return one._replace(hosts=tuple(hosts))


def _after(one: Cluster, steps: Plan | Refusal) -> list[Cluster]:
    if isinstance(steps, Refusal):
        return []
    try:
        return [*doing(steps[0], one).all] if steps else []
    except AssertionError as error:
        raise AssertionError(report(one, steps, [str(error)])) from None


def reachable(start: Cluster, faults: int, *, aborts: bool = True) -> list[Cluster]:
    """All states of a restore that begins here, with so many faults at any time."""
    waiting, known = deque([(start, faults)]), dict[Cluster, int]()
    while waiting:
        one, left = waiting.popleft()
        if known.get(one, -1) >= left:
            continue
        known[one] = left
        waiting.extend((other, left) for other in after(one, aborts=aborts))
        waiting.extend((other, left - 1) for other in disturbed(one) if left)
    return list(known)


def begun(one: Cluster) -> bool:
    return any(host.restore and host.restore.begun for host in one.hosts)


def is_aborted(one: Cluster) -> bool:
    return any(host.restore and host.restore.undo in {"begun", "returned"} for host in one.hosts)


@cache
def finished(one: Cluster) -> Cluster:
    """The cluster after `restore`, which must succeed."""
    token = fresh(one)
    return _followed(one, lambda now: restoring(now, token))


@cache
def aborted(one: Cluster) -> Cluster:
    """The cluster after `restore --abort`, which must succeed."""
    return _followed(one, lambda now: aborting(now) if begun(now) else ())


def _followed(one: Cluster, planner: Callable[[Cluster], Plan | Refusal]) -> Cluster:
    for _ in range(LONGEST):
        steps = planner(one)
        if not steps:
            break
        assert not isinstance(steps, Refusal), report(one, steps, ["refused without a fault"])
        following = doing(steps[0], one).done
        assert following, report(one, steps, ["its first step cannot be done"])
        one = following
    assert not begun(one), report(one, steps, ["the restore does not end"])
    return one
