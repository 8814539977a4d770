"""Members join a running cluster."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.members.join import plan_join
from etcd_cluster.plan.members.membership import plan_membership
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import ArchiveData, PromoteLearner, RecordNewMember, Refusal, RemoveMember, Start
from etcd_cluster.state.observed import Entry, Observation, Unreachable
from tests.helpers.desired_states import COME_IN, JOIN, desired, etcd, file_set
from tests.helpers.generated_observations import UNITS, confirmed
from tests.helpers.observations import BARE, DOWN, as_learner, changed, kinds, listed, newcomer, removed, without

EMPTY = {"data": False, "status": None, "entries": None, "unit": UNITS[2]}


def test_a_recorded_voter_has_joined() -> None:
    assert plan_join(*confirmed(), "m2") == ()


def test_no_member_joins_before_a_member_was_recorded() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **BARE)
    assert plan_join(seen, wanted, "m2") == ()


def test_a_new_member_is_added_as_a_learner_started_promoted_and_recorded() -> None:
    _, wanted = confirmed()
    assert kinds(plan_join(newcomer(), wanted, "m2")) == [*JOIN]


def test_a_learner_that_left_the_configuration_is_removed_before_a_member_joins() -> None:
    _, wanted = confirmed()
    other = etcd("m9")
    left = Entry(id="9", name="m9", peer_url=other.peer_url, client_url=other.client_url, learner=True)
    assert kinds(plan_join(listed(newcomer(), left), wanted, "m2")) == [RemoveMember, *JOIN]


def test_a_learner_that_never_started_is_not_added_again() -> None:
    _, wanted = confirmed()
    assert kinds(plan_join(listed(newcomer(), as_learner("")), wanted, "m2")) == [*COME_IN]


def test_a_learner_that_stopped_is_started_and_promoted() -> None:
    seen, wanted = confirmed()
    seen = changed(removed(seen, "m2"), "m2", identity=None)
    assert kinds(plan_join(listed(seen, as_learner("m2")), wanted, "m2")) == [Start, PromoteLearner, RecordNewMember]


def test_a_promoted_member_is_recorded() -> None:
    seen, wanted = confirmed()
    assert kinds(plan_join(changed(seen, "m2", identity=None), wanted, "m2")) == [RecordNewMember]


@pytest.mark.parametrize("lost", [EMPTY, BARE])
def test_a_member_that_lost_its_data_is_removed_before_it_is_added(lost: dict[str, object]) -> None:
    seen, wanted = confirmed()
    steps = plan_join(changed(seen, "m2", **lost), wanted, "m2")
    assert [kind for kind in kinds(steps) if kind is not ArchiveData] == [RemoveMember, *JOIN]


def test_the_old_data_of_a_removed_member_are_archived_before_it_joins_again() -> None:
    seen, wanted = confirmed()
    assert kinds(plan_join(removed(seen, "m2"), wanted, "m2")) == [ArchiveData, *JOIN]


def test_data_that_this_stack_did_not_create_are_not_changed() -> None:
    _, wanted = confirmed()
    preview = plan_join(changed(newcomer(), "m2", data=True), wanted, "m2")
    assert isinstance(preview, Refusal)
    assert "the data on m2 is from another bootstrap" in preview.message


def test_data_on_a_data_volume_are_from_the_previous_machine_and_are_archived() -> None:
    _, wanted = confirmed()
    own = copy_with(wanted, members=tuple(copy_with(w, data_volume=True) for w in wanted.members))
    steps = plan_join(changed(newcomer(), "m2", data=True), own, "m2")
    assert kinds(steps) == [ArchiveData, *JOIN]


def test_no_member_joins_a_cluster_of_three_while_another_one_is_down() -> None:
    _, wanted = confirmed()
    preview = plan_join(changed(newcomer(), "m3", **DOWN), wanted, "m2")
    assert isinstance(preview, Refusal)
    assert "m3" in preview.message


def test_no_member_joins_with_another_minor_version() -> None:
    seen = newcomer()
    for release in ("3.5.35", "3.7.3"):
        steps = plan_join(seen, desired(3, file_set(release=release)), "m2")
        assert isinstance(steps, Refusal)
        assert f"m2 cannot join with etcd {release}, because the other members run 3.6" in steps.message
        assert f"Change to {release} after m2 has joined" in steps.message


def test_no_member_joins_without_quorum() -> None:
    _, wanted = confirmed()
    preview = plan_join(changed(changed(newcomer(), "m3", **DOWN), "m1", **DOWN), wanted, "m2")
    assert isinstance(preview, Refusal)
    assert "no quorum" in preview.message


def test_a_new_member_on_an_unreachable_host_is_refused() -> None:
    _, wanted = confirmed()
    preview = plan_join(without(newcomer(), "m2"), wanted, "m2")
    assert isinstance(preview, Refusal)
    assert "m2 cannot join: the host is unreachable (gone)" in preview.message


def test_a_failed_member_that_leaves_is_removed_before_another_one_joins() -> None:
    _, wanted = confirmed()
    gone = Entry(id="99", name="m9", peer_url="https://192.0.2.9:2380", client_url="", learner=False)
    seen = copy_with(listed(newcomer(), gone), failed=(gone.peer_url,))
    steps = plan_join(seen, wanted, "m2")
    assert kinds(steps) == [RemoveMember, *JOIN]
    assert isinstance(steps, tuple)
    assert str(steps[0]) == "remove m9 (it is down, and not in the configuration)"
    assert kinds(plan_membership(seen, wanted)) == kinds(steps), "it is removed once"


def test_a_healthy_member_that_leaves_is_removed_after_another_one_joined() -> None:
    _, wanted = confirmed()
    seen = listed(
        newcomer(), Entry(id="99", name="m9", peer_url="https://x:2380", client_url="https://x:2379", learner=False)
    )
    assert kinds(plan_membership(seen, wanted)) == [*JOIN, RemoveMember]


def test_no_member_is_removed_while_a_member_that_stays_is_down() -> None:
    seen, wanted = confirmed(5)
    fewer = copy_with(wanted, members=wanted.members[:3])
    seen = Observation(hosts=seen.hosts[:3])
    assert kinds(plan(seen, fewer)) == [RemoveMember, RemoveMember]
    preview = plan(changed(seen, "m3", status=None, entries=None), fewer)
    assert isinstance(preview, Refusal)
    assert "m4, m5 cannot be removed yet" in preview.message


def test_two_of_five_members_that_lost_their_data_join_again_one_at_a_time() -> None:
    seen, wanted = confirmed(5)
    steps = plan(changed(changed(seen, "m2", **BARE), "m3", **BARE), wanted)
    assert not isinstance(steps, Refusal)
    assert [step.members for step in steps] == [("m2",)] * 5 + [("m3",)] * 5


def test_a_stack_that_had_a_cluster_never_bootstraps_another_one() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **BARE)
    preview = plan(seen, copy_with(wanted, known_cluster="c1"))
    assert isinstance(preview, Refusal)
    assert "No new, empty cluster is bootstrapped instead" in preview.message


def test_a_stack_does_not_change_a_cluster_that_it_did_not_bootstrap() -> None:
    seen, wanted = confirmed()
    preview = plan(seen, copy_with(wanted, known_cluster="c2"))
    assert isinstance(preview, Refusal)
    assert "the cluster of this stack is c2, but the hosts belong to another cluster" in preview.message


def test_an_unreachable_member_does_not_join_again() -> None:
    seen, wanted = confirmed()
    unreachable = Observation(hosts=seen.hosts[:2], unreachable=(Unreachable(name="m3", reason="off"),))
    assert plan_membership(unreachable, wanted) == ()
