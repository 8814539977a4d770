"""A restore after a change that failed or is paused, killed anywhere: it is finished, or given up."""

import pytest

from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import Refusal
from tests.helpers.bounds import KILL_STEP
from tests.model.cluster import Cluster, Host
from tests.model.judged import whole
from tests.model.restore_search import aborted, begun, finished, is_aborted, reachable, running
from tests.model.restores import aborting, doing, fresh, restoring
from tests.model.search import Search
from tests.model.seen import look, observation, wanted

MEMBERS = (1, 2, 3)


def asking(one: Cluster, file_set: str, pause: int = 0) -> Cluster:
    return one._replace(target=one.target._replace(file_set=file_set, pause=pause))


def changed(file_set: str, pause: int = 0) -> Cluster:
    """A healthy cluster after `pulumi up` has rolled back, or has paused."""
    search = Search()
    one = asking(running(search, 3), file_set, pause)
    while following := search.after(one).done:
        one = following
    assert whole(one, MEMBERS)
    return one


def as_far_as_possible(one: Cluster) -> Cluster:
    """The cluster after a restore whose members do not become healthy."""
    token = fresh(one)
    while following := doing(restoring(one, token)[0], one).done:
        one = following
    return one


def file_sets(one: Cluster) -> list[str | None]:
    return [host.running for host in one.hosts]


CHANGES = pytest.mark.parametrize(
    ("file_set", "pause"), [("refused", 0), ("faster", 1), ("new", 1)], ids=["failed", "paused", "paused upgrade"]
)


@pytest.mark.slow
@CHANGES
def test_every_member_keeps_the_file_set_with_which_it_was_healthy(file_set: str, pause: int) -> None:
    start = changed(file_set, pause)
    assert file_sets(start).count(file_set) == pause
    for one in reachable(start, 0)[::KILL_STEP]:
        ended = finished(aborted(one) if is_aborted(one) else one)
        assert whole(ended, MEMBERS)
        assert ended.token > start.token
        assert file_sets(ended) == file_sets(start)


@pytest.mark.slow
@CHANGES
def test_until_the_ports_open_the_refusal_names_the_way_back_and_it_leads_to_the_previous_hosts(
    file_set: str, pause: int
) -> None:
    start = changed(file_set, pause)
    states = list(filter(begun, reachable(start, 0)))
    assert states
    for one in states:
        opening = any(host.restore and host.restore.undo == "impossible" for host in one.hosts)
        refused = plan(observation(look(one)), wanted(one.target))
        assert isinstance(refused, Refusal)
        assert ("restore --abort --stack" in refused.message) != opening
        if opening:
            assert isinstance(aborting(one), Refusal)
        else:
            assert aborted(one).hosts == start.hosts


def test_a_restore_that_the_second_release_left_with_the_failed_file_set_is_finished() -> None:
    one = changed("refused")
    token = fresh(one)
    for _ in range(3):
        one = doing(restoring(one, token)[0], one).done
    for number, host in enumerate(one.hosts, 1):
        one = one.launch(number, current="refused", restore=host.restore._replace(undo="", saved=None))
    assert file_sets(one) == [None] * 3
    assert "an earlier version of this program started it" in aborting(one).message
    for killed in reachable(one, 0):
        assert file_sets(finished(killed)) == ["plain"] * 3


def test_a_reinstalled_host_gets_the_configured_file_set_and_then_the_corrected_one() -> None:
    stuck = as_far_as_possible(changed("refused").put(3, **Host()._asdict()))
    assert file_sets(stuck) == ["plain", "plain", None]
    assert file_sets(finished(asking(stuck, "plain"))) == ["plain"] * 3
    previous = aborted(stuck)
    assert previous.quorum
    assert (previous.hosts[2].data, previous.hosts[2].identity, previous.hosts[2].wanted) == (None, None, False)


def test_a_restore_is_not_given_up_if_previous_data_were_deleted() -> None:
    stuck = as_far_as_possible(changed("refused").put(3, **Host()._asdict()))
    stuck = stuck.put(1, restore=stuck.hosts[0].restore._replace(aside=None))
    problem = "cannot be aborted: the previous data of m1 does not exist any more."
    assert f"{problem}\nIn the project directory, run:" in aborting(stuck).message
