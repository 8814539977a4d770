"""Several members are down, and block each other. The search over all states found these cases."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.members import initial_cluster
from etcd_cluster.plan.members.membership import plan_membership
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import (
    Plan,
    PromoteLearner,
    RecordNewMember,
    Refusal,
    RemoveMember,
    Roll,
    Start,
)
from etcd_cluster.state.observed import Entry, InitialSettings, Observation
from tests.helpers.desired_states import COME_IN, JOIN, desired, file_set
from tests.helpers.generated_observations import UNITS, confirmed
from tests.helpers.observations import (
    BARE,
    DOWN,
    as_learner,
    changed,
    kinds,
    listed,
    newcomer,
    refusal_message,
    removed,
)

MUTE = {"entries": None, "status": None}


def first(steps: Plan | Refusal) -> tuple[type, tuple[str, ...]]:
    assert not isinstance(steps, Refusal), steps.message
    return type(steps[0]), steps[0].members


def test_a_crashing_file_set_of_an_interrupted_run_is_replaced_without_quorum() -> None:
    seen, _ = confirmed(2)
    crashing = {"current": file_set("bad").id, "running": None, "restart": None, "unit": UNITS[1]}
    seen = changed(changed(seen, "m1", **MUTE), "m2", **MUTE, **crashing)
    assert first(plan(seen, desired(2, file_set("faster")))) == (Roll, ("m2",))


def test_a_stopped_member_does_not_switch_its_file_set_without_quorum() -> None:
    seen, _ = confirmed(2)
    seen = changed(changed(seen, "m1", **MUTE), "m2", **DOWN)
    assert "only 0 of 2 members are healthy, which is less than a quorum" in refusal_message(
        seen, desired(2, file_set("faster"))
    )


def test_several_stopped_members_start_with_their_file_set_before_one_is_changed() -> None:
    seen, _ = confirmed(5)
    seen = changed(changed(seen, "m2", **DOWN), "m4", **DOWN)
    assert first(plan(seen, desired(5, file_set("faster")))) == (Start, ("m2", "m4"))


def test_a_single_stopped_member_is_changed_first() -> None:
    seen, _ = confirmed(5)
    assert first(plan(changed(seen, "m4", **DOWN), desired(5, file_set("faster")))) == (Roll, ("m4",))


def test_a_stopped_member_is_started_before_another_one_is_removed() -> None:
    seen, _ = confirmed(4)
    seen = changed(Observation(hosts=seen.hosts[:3]), "m3", **DOWN)
    assert first(plan(seen, desired(3, file_set("faster")))) == (Start, ("m3",))


def test_an_outdated_member_that_is_down_is_changed_before_all_are_recorded() -> None:
    seen, _ = confirmed()
    bootstrapped = InitialSettings(state="new", token="t1", cluster=initial_cluster(desired(3).voters))
    seen = changed(seen, "m3", **DOWN, identity=None, last_good=None, initial=bootstrapped)
    assert first(plan(seen, desired(3, file_set("faster")))) == (Roll, ("m3",))


def test_of_members_that_leave_the_failed_ones_are_removed_first() -> None:
    seen, _ = confirmed()
    alone = Observation(hosts=seen.hosts[2:], failed=(desired(3).member("m2").peer_url,))
    whole = desired(3)
    steps = plan_membership(alone, copy_with(whole, members=whole.members[2:]))
    assert not isinstance(steps, Refusal)
    assert [step.members for step in steps] == [("m2",), ("m1",)]


def test_settings_of_another_bootstrap_without_data_do_not_block_a_join() -> None:
    other = InitialSettings(state="new", token="t2", cluster="m2=https://192.0.2.2:2380")
    assert kinds(plan(changed(newcomer(), "m2", initial=other), desired(3))) == [*JOIN]


def test_a_learner_that_started_with_an_old_member_list_is_started_again() -> None:
    seen = listed(newcomer(), as_learner(""))
    urls = ",".join(f"{entry.name}={entry.peer_url}" for entry in seen.entries or ())
    now = InitialSettings(state="existing", token="t1", cluster=urls)
    begun = {"unit": UNITS[1], "current": file_set().id}
    assert kinds(plan(changed(seen, "m2", initial=now, **begun), desired(3))) == [PromoteLearner, RecordNewMember]
    before = copy_with(now, cluster=urls + ",m4=https://192.0.2.4:2380")
    assert kinds(plan(changed(seen, "m2", initial=before, **begun), desired(3))) == [*COME_IN]


def test_an_added_learner_joins_before_another_member_is_replaced() -> None:
    seen, wanted = confirmed(4)
    entries = seen["m1"].entries or ()
    unstarted: list[Entry] = [e if e.name != "m4" else copy_with(e, name="", learner=True) for e in entries]
    hosts = tuple(copy_with(host, entries=tuple(unstarted)) for host in seen.hosts)
    seen = changed(changed(Observation(hosts=hosts), "m2", **BARE), "m4", **BARE)
    steps = plan(seen, wanted)
    assert [(type(step), *step.members) for step in steps] == [
        *((kind, "m4") for kind in COME_IN),
        *((kind, "m2") for kind in (RemoveMember, *JOIN)),
    ]


def test_a_voter_is_recorded_before_it_switches_to_another_minor() -> None:
    seen, _ = confirmed()
    assert kinds(plan(changed(seen, "m2", identity=None), desired(3, file_set(release="3.7.3")))) == [RecordNewMember]


def test_files_of_a_removed_member_do_not_count_as_a_running_release() -> None:
    seen, _ = confirmed()
    status = seen["m1"].status
    assert status is not None
    later = copy_with(status, version="3.7.3", storage="3.7.0")
    ahead = changed(changed(removed(seen, "m2"), "m1", status=later), "m3", status=later)
    assert "3.6.16 cannot read their data" in refusal_message(changed(ahead, "m2", release="3.6.16-a"), desired(3))


def test_an_only_configured_member_is_not_changed_while_its_cluster_has_no_quorum() -> None:
    seen, _ = confirmed(1)
    status = seen["m1"].status
    assert status is not None
    leaderless = copy_with(status, leader="0", errors=("etcdserver: no leader",))
    assert "less than a quorum" in refusal_message(
        changed(seen, "m1", entries=None, status=leaderless), desired(1, file_set("faster"))
    )
