"""Restores a cluster in every state that faults and killed runs can lead to."""

import random

import pytest

from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import Refusal
from tests.helpers.bounds import bound
from tests.model.cluster import Cluster, Host
from tests.model.endings import healed
from tests.model.restore_search import aborted, begun, finished, is_aborted, reachable, running
from tests.model.restores import fresh, restoring
from tests.model.search import Search, report
from tests.model.seen import look, observation, wanted
from tests.model.verdicts import matches_configuration

MOST = bound(quick=50, full=200)  # states of each size from which it is finished


def lost_majority(one: Cluster) -> bool:
    """Whether too many hosts were rebuilt after the restore began."""
    rebuilt = [host for host in one.hosts if host == Host()]
    return begun(one) and 2 * len(rebuilt) >= len(one.hosts)


def aborting_is_named(one: Cluster) -> bool:
    steps = restoring(one, fresh(one))
    return isinstance(steps, Refusal) and "--abort" in steps.message


def restored(one: Cluster, number: int, start: Cluster) -> bool:
    data = one.hosts[number - 1].data
    return data is not None and data.token > start.token


@pytest.mark.slow
@pytest.mark.parametrize(("size", "faults"), bound(quick=[(1, 2), (2, 0), (3, 0)], full=[(1, 3), (2, 1), (3, 1)]))
def test_a_restore_ends_with_the_snapshot_on_all_members_whatever_happens_and_nothing_else_changes_meanwhile(
    size: int, faults: int
) -> None:
    search = Search()
    start = running(search, size)
    states = reachable(start, faults, aborts=size < 3)
    for one in random.Random(21).sample(states, min(MOST, len(states))):  # noqa: S311
        steps = plan(observation(look(one)), wanted(one.target))
        if begun(one) and any(host.power == "on" and host.restore and host.restore.begun for host in one.hosts):
            assert isinstance(steps, Refusal), report(one, steps, ["a cluster is changed during its restore"])
        ended = healed(one)
        if is_aborted(ended) or (lost_majority(ended) and aborting_is_named(ended)):
            ended = aborted(ended)
        if lost_majority(ended):
            continue
        ended = finished(ended)
        search.ends_well(ended)
        while following := search.after(ended).done:
            ended = following
        unhealthy = [f"m{n} has no restored data" for n in ended.target.members if not restored(ended, n, start)]
        assert not unhealthy, report(one, steps, unhealthy) + report(ended, steps, unhealthy)
        assert matches_configuration(ended), report(ended, search.plan(ended), ["the next 'pulumi up' does not help"])
