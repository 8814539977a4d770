"""What `free-space` offers if its snapshot does not fit on the disk."""

from etcd_cluster.advice.actions import OnHost
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.maintenance.no_snapshot import without_snapshot_fix
from etcd_cluster.state.observed import Observation, Unreachable
from tests.helpers.generated_observations import confirmed


def cluster(*errors: str) -> Observation:
    seen, _ = confirmed()
    return seen.with_hosts(
        *(
            copy_with(host, disk_free=(50 + 100 * number) << 20, status=copy_with(host.status, errors=errors))
            for number, host in enumerate(seen.hosts)
        )
    )


def commands(observation: Observation) -> list[tuple[str, str]]:
    [option] = without_snapshot_fix(observation)
    return [(*one.members, one.command.rpartition("/")[2]) for one in option.actions if isinstance(one, OnHost)]


def test_the_members_are_defragmented_one_at_a_time_with_the_leader_last() -> None:
    seen = cluster("alarm:NOSPACE")
    assert seen["m1"].is_leader
    assert commands(seen)[1:] == [("m2", "defrag"), ("m3", "defrag"), ("m1", "defrag"), ("m2", "etcdctl alarm disarm")]
    assert commands(cluster()) == commands(seen)[:-1]


def test_the_data_must_fit_on_the_fullest_disk() -> None:
    [option] = without_snapshot_fix(cluster())
    assert "IN USE is below 25" in str(option.actions[1])


def test_nothing_is_offered_that_would_be_refused_while_a_host_is_down() -> None:
    assert without_snapshot_fix(copy_with(cluster(), unreachable=(Unreachable(name="m4", reason="off"),))) == ()
