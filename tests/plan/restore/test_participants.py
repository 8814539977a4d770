"""The members that take part in a restore."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.members import initial_cluster
from etcd_cluster.plan.restore.participants import participants
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import Origin, RestoreRecord
from tests.helpers.desired_states import desired
from tests.helpers.observations import alone


def test_a_restore_that_began_without_lost_members_continues_without_naming_them_again() -> None:
    whole, seen = desired(3), alone()
    assert isinstance(participants(seen, whole, ()), Refusal)
    begun = RestoreRecord(
        token="t2",
        members=initial_cluster([whole.member("m1")]),
        origin=Origin(former=("c1",), sha256="1f"),
        source="a backup",
        bump=9,
        cluster_id="c2",
        member_id="1",
        begun=True,
    )
    host = copy_with(seen["m1"], restore=begun, peers=("m1", "m2", "m3", "m4"))
    left = participants(Observation(hosts=(host,), unreachable=seen.unreachable), whole, ())
    assert not isinstance(left, Refusal), left.message
    assert [target.name for target in left.members] == ["m1"]
