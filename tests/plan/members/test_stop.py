from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.members.stop import can_stop, refuse_stop
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.state.observed import Unit
from etcd_cluster.workflows.members.guard import HealthBefore, awaited_issues
from tests.helpers.desired_states import desired
from tests.helpers.generated_observations import UNITS, confirmed
from tests.helpers.observations import BARE, changed, removed, well

THREE = desired(3)


def test_a_healthy_cluster_of_three_allows_one_stop() -> None:
    seen, _ = confirmed()
    assert refuse_stop("m1", seen, THREE, well("m1", "m2", "m3")) is None


def test_a_cluster_of_three_with_one_member_down_allows_no_stop() -> None:
    seen, _ = confirmed()
    refusal = refuse_stop("m1", seen, THREE, well("m1", "m2"))
    assert refusal is not None
    assert "needs 2 for quorum" in refusal.message


def test_two_members_of_a_configured_three_allow_no_stop() -> None:
    seen, _ = confirmed(2)
    refusal = refuse_stop("m1", seen, THREE, well("m1", "m2"))
    assert refusal is not None
    assert "needs 2 for quorum" in refusal.message
    assert refusal.retryable, "m3 joins by the same run"
    notes = MemberNotes(export_error="no passphrase")  # number of members is unknown
    assert refuse_stop("m1", seen, desired(1), well("m1", "m2"), notes) is not None


def test_an_unreachable_member_does_not_count_as_dead_if_health_is_unknown() -> None:
    seen, _ = confirmed()
    unreachable = copy_with(seen, hosts=(seen["m2"], seen["m3"]))
    assert refuse_stop("m1", unreachable, THREE, well("m2")) is None
    assert refuse_stop("m1", unreachable, THREE, ()) is not None


def test_a_recorded_member_without_quorum_is_not_stopped() -> None:
    seen, _ = confirmed()
    assert refuse_stop("m1", changed(seen, "m1", status=None, entries=None), THREE, ()) is not None


def test_a_removed_or_stopped_member_can_be_stopped() -> None:
    seen, _ = confirmed()
    assert refuse_stop("m1", removed(seen, "m1"), THREE, ()) is None
    assert refuse_stop("m1", changed(seen, "m1", unit=UNITS[2]), THREE, ()) is None


def test_an_only_member_can_be_stopped() -> None:
    seen, wanted = confirmed(1)
    assert refuse_stop("m1", seen, wanted, ()) is None


def test_guard_waits_until_all_members_of_the_cluster_are_healthy() -> None:
    seen, _ = confirmed()
    assert awaited_issues("m1", seen, THREE, well("m1", "m2", "m3"), HealthBefore()) == ()
    assert [issue.member for issue in awaited_issues("m1", seen, THREE, well("m1", "m3"), HealthBefore())] == ["m2"]


def test_guard_waits_for_a_recorded_member_without_quorum() -> None:
    seen, _ = confirmed()
    [issue] = awaited_issues("m1", changed(seen, "m1", status=None, entries=None), THREE, (), HealthBefore())
    assert issue.member == "m1"


def test_guard_does_not_wait_for_ever_for_a_member_that_crashes() -> None:
    seen, _ = confirmed()
    issues: list[HealthIssue] = []
    for restarts in (4, 5):
        unit = Unit(load="loaded", active="activating", sub="auto-restart", restarts=restarts)
        issues += awaited_issues(
            "m1", changed(seen, "m1", status=None, entries=None, unit=unit), THREE, (), HealthBefore()
        )
    assert [issue.restarts for issue in issues] == [4, 5]
    assert issues[0].message == issues[1].message, "another text would start the time limit again after each crash"


def test_guard_does_not_wait_for_an_unchanged_machine_without_a_cluster() -> None:
    seen, _ = confirmed()
    assert awaited_issues("m1", changed(seen, "m1", **BARE), THREE, (), HealthBefore(), awaited=False) == ()
    [issue] = awaited_issues(
        "m1", changed(seen, "m1", status=None, entries=None), THREE, (), HealthBefore(), awaited=False
    )
    assert issue.member == "m1"


def test_guard_waits_until_the_member_on_a_recreated_machine_has_joined() -> None:
    seen, _ = confirmed()
    [issue] = awaited_issues("m1", changed(seen, "m1", **BARE), THREE, (), HealthBefore())
    assert issue.member == "m1"


def test_a_leaving_member_stops_only_if_the_other_healthy_members_are_a_quorum() -> None:
    seen, _ = confirmed(4)
    entries = seen.entries or ()
    assert can_stop(entries[0], entries, well("m1", "m2", "m3", "m4"))
    assert not can_stop(entries[0], entries, well("m1", "m2", "m3")), "2 of 4 are no quorum"
    assert not can_stop(entries[3], entries, well("m1", "m2", "m3")), "it does not serve clients"
    assert can_stop(entries[0], entries[:3], well("m1", "m2", "m3"))
    assert not can_stop(entries[0], entries[:2], well("m1", "m2"))
    learner = copy_with(entries[0], learner=True)
    assert not can_stop(learner, (learner, *entries[1:]), well("m1", "m2", "m3", "m4")), "clients do not use a learner"
