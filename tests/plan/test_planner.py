import asyncio

import pytest
from hypothesis import event, given, settings
from hypothesis import strategies as st

from etcd_cluster.apply.converge import converge
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import (
    AddLearner,
    ArchiveData,
    Bootstrap,
    MoveLeader,
    RecordMembers,
    Refusal,
    RemoveMember,
    RenewCertificates,
    Roll,
    Start,
    Step,
    SwitchFileSet,
    UpdateFirewall,
    WaitHealthy,
)
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Identity, Observation
from tests.helpers.bounds import bound
from tests.helpers.desired_states import JOIN, desired, file_set
from tests.helpers.generated_observations import UNITS, confirmed, situation
from tests.helpers.observations import changed, refusal_message
from tests.helpers.world import world


@pytest.mark.slow
@settings(max_examples=bound(quick=300, full=1000), deadline=None)
@given(st.lists(st.integers(0, 2**48), min_size=1, max_size=7), st.sampled_from(["any", "bootstrap", "bare"]))
def test_any_observation_has_a_plan_or_a_refusal_and_no_step_of_it_is_unsafe(numbers: list[int], kind: str) -> None:
    seen, wanted = situation(numbers, kind)
    steps = plan(seen, wanted)
    if isinstance(steps, Refusal):
        assert steps.message.endswith(".") or "\n" in steps.message
        return
    for step in steps:
        event(type(step).__name__)
        assert_safe(step, seen, wanted)
    if steps and isinstance(steps[0], Start):
        assert not any(seen[name].unit.is_started for name in steps[0].members)


def assert_safe(step: Step, seen: Observation, wanted: Desired) -> None:
    identities = [host for host in seen.hosts if host.identity]
    match step:
        case Bootstrap():
            assert not seen.unreachable
            assert not any(host.has_member_files for host in seen.hosts)
            assert len(seen.hosts) == len(wanted.members)
        case SwitchFileSet():
            assert not any(seen[name].identity and seen[name].status for name in step.members)
        case Start():
            assert not any(seen[name].identity and not seen[name].data for name in step.members)
        case RenewCertificates():
            assert all(seen[name].restart == wanted.target(name).file_set.restart for name in step.members)
            assert all(seen[name].unit.is_started for name in step.members)
        case Roll():
            assert identities
            assert len(step.members) == 1
        case RecordMembers() | WaitHealthy():
            assert set(step.members) == {target.name for target in wanted.members}


def test_a_healthy_cluster_that_matches_the_configuration_needs_no_step() -> None:
    assert plan(*confirmed()) == ()


def test_an_outdated_firewall_is_updated_without_restarts() -> None:
    seen, wanted = confirmed()
    steps = plan(changed(seen, "m2", files=""), wanted)
    assert [(type(step), step.members) for step in steps] == [(UpdateFirewall, ("m2",))]  # type: ignore[union-attr]


def test_all_firewalls_allow_a_new_member_before_it_is_added() -> None:
    seen, fewer = confirmed()
    four = desired(4)
    bare = {"identity": None, "initial": None, "data": False, "status": None, "entries": None, "unit": UNITS[2]}
    newcomer = copy_with(seen["m3"], **{"name": "m4", "files": "", **bare})
    steps = plan(Observation(hosts=(*seen.hosts, newcomer)), four)
    assert isinstance(steps, tuple)
    assert [(type(step), step.members) for step in steps[:2]] == [
        (UpdateFirewall, ("m1", "m2", "m3", "m4")),
        (AddLearner, ("m4",)),
    ]
    assert fewer.members == four.members[:3]


def test_firewalls_allow_a_leaving_member_until_it_is_removed() -> None:
    seen, wanted = confirmed(5)
    fewer = copy_with(wanted, members=wanted.members[:3])
    steps = plan(Observation(hosts=seen.hosts[:3]), fewer)
    assert [type(step) for step in steps] == [RemoveMember, RemoveMember]
    left = tuple(copy_with(h, entries=seen["m1"].entries[:3]) for h in seen.hosts[:3])  # type: ignore[index]
    assert [type(step) for step in plan(Observation(hosts=left), fewer)] == [UpdateFirewall]


def test_no_firewall_changes_while_the_member_list_is_not_known() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, status=None, entries=None, files="")
    steps = plan(seen, wanted)
    assert not [step for step in steps if isinstance(step, UpdateFirewall)]


def test_a_recorded_member_without_its_data_is_never_started() -> None:
    seen, wanted = confirmed()
    seen = changed(seen, "m2", data=False, status=None, entries=None, unit=UNITS[2])
    steps = plan(seen, wanted)
    assert isinstance(steps, tuple)
    assert [type(step) for step in steps] == [RemoveMember, ArchiveData, *JOIN]
    alone = changed(seen, "m3", status=None, entries=None)
    assert "the data of m2 is missing, and without quorum the cluster cannot replace a member" in refusal_message(
        changed(alone, "m1", status=None, entries=None), wanted
    )


def test_a_stopped_member_with_its_data_is_started() -> None:
    seen, wanted = confirmed()
    steps = plan(changed(seen, "m2", unit=UNITS[2], status=None, entries=None), wanted)
    assert isinstance(steps, tuple)
    assert isinstance(steps[0], Start)
    assert steps[0].members == ("m2",)


def test_a_rebuilt_host_joins_the_running_cluster_and_bootstraps_no_other_one() -> None:
    seen, wanted = confirmed()
    bare = {"identity": None, "initial": None, "data": False, "status": None, "entries": None, "unit": UNITS[2]}
    steps = plan(changed(seen, "m3", **bare), wanted)
    assert isinstance(steps, tuple)
    assert [type(step) for step in steps] == [RemoveMember, *JOIN]


def test_hosts_of_two_clusters_are_refused() -> None:
    seen, wanted = confirmed()
    other = Identity(cluster_id="c2", member_id="3", token="t1")
    assert "m3 to c2" in refusal_message(changed(seen, "m3", identity=other), wanted)


def test_an_alarm_is_refused_with_its_fix() -> None:
    seen, wanted = confirmed()
    status = seen["m2"].status
    assert status is not None
    raised = copy_with(status, errors=("memberID:2 alarm:NOSPACE ",))
    assert "free-space --stack s" in refusal_message(changed(seen, "m2", status=raised), wanted)


def test_nothing_is_changed_without_quorum() -> None:
    seen, wanted = confirmed()
    for name in ("m2", "m3"):
        other = file_set("other")
        seen = changed(seen, name, status=None, entries=None, running=other.id, restart=other.restart)
    assert "only 1 of 3 members are healthy, which is less than a quorum" in refusal_message(seen, wanted)


def test_an_unhealthy_member_is_rolled_before_the_healthy_ones() -> None:
    seen, _ = confirmed()
    wanted = desired(3, file_set("faster"))
    steps = plan(changed(seen, "m3", status=None, entries=None), wanted)
    assert isinstance(steps, tuple)
    assert [step.members[0] for step in steps if isinstance(step, Roll)] == ["m3", "m2", "m1"]


def test_hosts_of_another_stacks_cluster_are_not_changed() -> None:
    seen, wanted = confirmed()
    assert plan(seen, copy_with(wanted, token_prefix="t")) == ()
    assert "belong to a cluster that another stack bootstrapped: m1, m2, m3" in refusal_message(
        seen, copy_with(wanted, token_prefix="other-")
    )


def test_the_token_of_a_cluster_begins_with_the_prefix_of_its_stack() -> None:
    place = world(1)
    place.wanted = copy_with(place.wanted, token_prefix="c-stamp")
    asyncio.run(converge(place.wanted, place))
    assert (place.machines["m1"].data or "").startswith("c-stamp-")


def test_leadership_moves_to_the_first_member_that_is_not_far_behind() -> None:
    seen, _ = confirmed()
    status = seen["m3"].status
    assert status is not None
    for ahead, new_leader in ((90, "m2"), (5000, "m3")):
        ahead_m3 = changed(seen, "m3", status=copy_with(status, applied=9 + ahead, index=9 + ahead))
        steps = plan(ahead_m3, desired(3, file_set("other")))
        assert not isinstance(steps, Refusal)
        assert [step.members for step in steps if isinstance(step, MoveLeader)] == [("m1", new_leader)]
