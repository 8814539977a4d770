"""The member list compared with the hosts."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.members.join import plan_join
from etcd_cluster.plan.steps import AddLearner, PromoteLearner, RecordNewMember, RemoveMember
from etcd_cluster.state.observed import InitialSettings
from tests.helpers.desired_states import file_set
from tests.helpers.generated_observations import UNITS, confirmed
from tests.helpers.observations import as_learner, changed, kinds, listed, newcomer


def test_a_learner_is_not_lost_if_its_host_was_observed_before_its_data_and_the_member_list_after_them() -> None:
    """Hosts are not observed at exactly the same time, so the member list can be newer than the facts of a host."""
    _, wanted = confirmed()
    entry = as_learner("m2")
    seen = listed(newcomer(), entry)
    token, cluster = "t1", ",".join(f"{one.name}={one.peer_url}" for one in seen.entries or ())
    started = {
        "unit": UNITS[1],
        "current": file_set().id,
        "initial": InitialSettings(state="existing", token=token, cluster=cluster),
    }
    assert kinds(plan_join(changed(seen, "m2", **started), wanted, "m2")) == [PromoteLearner, RecordNewMember]
    again = copy_with(UNITS[1], restarts=1)
    steps = plan_join(changed(seen, "m2", **started | {"unit": again}), wanted, "m2")
    assert kinds(steps)[:2] == [RemoveMember, AddLearner], "etcd has restarted and still has no data"
