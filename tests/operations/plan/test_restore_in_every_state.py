"""Restores a cluster in every state that faults and killed runs can lead to."""

import random
from collections import deque
from collections.abc import Iterator

from etcd_cluster.operations.plan.planner import plan
from etcd_cluster.operations.plan.steps import Refusal
from tests.operations.model import disturbances as may
from tests.operations.model.cluster import Cluster, Host
from tests.operations.model.endings import healed
from tests.operations.model.restores import doing, fresh, restoring
from tests.operations.model.search import Search, report
from tests.operations.model.seen import look, observation, wanted
from tests.operations.model.verdicts import matches_configuration, unclear

LONGEST = 12  # steps of a restore
MOST = 200  # states of each size from which it is finished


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


def after(one: Cluster) -> list[Cluster]:
    """All states that the next step of a restore can lead to, in a run that goes on or begins."""
    tokens = {host.restore.token for host in one.hosts if host.restore} | {fresh(one)}
    return [state for token in tokens for state in _after(one, token)]


def _after(one: Cluster, token: int) -> list[Cluster]:
    steps = restoring(one, token)
    if isinstance(steps, Refusal):
        assert not [*unclear(steps)], report(one, steps, [*unclear(steps)])
        return []
    try:
        return [*doing(steps[0], one).all] if steps else []
    except AssertionError as error:
        raise AssertionError(report(one, steps, [str(error)])) from None


def reachable(start: Cluster, faults: int) -> list[Cluster]:
    """All states of a restore that begins here, with so many faults at any time."""
    waiting, known = deque([(start, faults)]), dict[Cluster, int]()
    while waiting:
        one, left = waiting.popleft()
        if known.get(one, -1) >= left:
            continue
        known[one] = left
        waiting.extend((other, left) for other in after(one))
        waiting.extend((other, left - 1) for other in disturbed(one) if left)
    return list(known)


def begun(one: Cluster) -> bool:
    return any(host.restore and host.restore.begun for host in one.hosts)


def lost_majority(one: Cluster) -> bool:
    """Whether too many hosts were rebuilt after the restore began."""
    rebuilt = [host for host in one.hosts if host == Host()]
    return begun(one) and 2 * len(rebuilt) >= len(one.hosts)


def restored(one: Cluster, number: int, start: Cluster) -> bool:
    data = one.hosts[number - 1].data
    return data is not None and data.token > start.token


def test_a_restore_ends_with_the_snapshot_on_all_members_whatever_happens_and_nothing_else_changes_meanwhile() -> None:
    for size, faults in ((1, 3), (2, 1), (3, 1)):
        search = Search()
        start = running(search, size)
        states = reachable(start, faults)
        for one in random.Random(21).sample(states, min(MOST, len(states))):  # noqa: S311
            steps = plan(observation(look(one)), wanted(one.target))
            if begun(one) and any(host.power == "on" and host.restore and host.restore.begun for host in one.hosts):
                assert isinstance(steps, Refusal), report(one, steps, ["a cluster is changed during its restore"])
            ended = healed(one)
            token = fresh(ended)
            if lost_majority(ended):
                continue
            for _ in range(LONGEST):
                steps = restoring(ended, token)
                if not steps:
                    break
                assert not isinstance(steps, Refusal), report(ended, steps, ["refused without a fault"])
                following = doing(steps[0], ended).done
                assert following, report(ended, steps, ["its first step cannot be done"])
                ended = following
            assert not begun(ended), report(ended, steps, ["the restore does not end"])
            search.ends_well(ended)
            while following := search.after(ended).done:
                ended = following
            unhealthy = [f"m{n} has no restored data" for n in ended.target.members if not restored(ended, n, start)]
            assert not unhealthy, report(one, steps, unhealthy) + report(ended, steps, unhealthy)
            assert matches_configuration(ended), report(
                ended, search.plan(ended), ["the next 'pulumi up' does not help"]
            )
