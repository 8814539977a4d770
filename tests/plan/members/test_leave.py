import asyncio
from contextlib import suppress

import pytest
from hypothesis import HealthCheck, assume, example, given, settings
from hypothesis import strategies as st

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.members.leave import can_skip_leave, plan_leave, why_nothing_to_leave
from etcd_cluster.plan.steps import ArchiveData, Refusal, RemoveMember
from etcd_cluster.state.member_list import find_entry
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.workflows.members.leave import leave_cluster
from tests.helpers.desired_states import desired, etcd
from tests.helpers.generated_observations import confirmed, situation
from tests.helpers.observations import BARE, DOWN, changed, kinds, removed, without
from tests.helpers.runs import run
from tests.helpers.world import KilledError, world


def test_no_member_leaves_before_a_bootstrap() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **BARE)
    assert plan_leave(seen, wanted, "m1") == ()
    assert why_nothing_to_leave(seen, wanted, "m1") == "no reachable host reports a cluster that m1 could leave"


def test_a_member_of_another_stacks_cluster_is_not_removed() -> None:
    seen, wanted = confirmed()
    other = copy_with(wanted, token_prefix="other-")
    assert plan_leave(seen, other, "m1") == ()
    assert why_nothing_to_leave(seen, other, "m1").startswith("m1 ")


def test_no_member_leaves_while_all_other_hosts_are_unreachable() -> None:
    wanted = desired(3)
    nobody = Observation(
        hosts=(), unreachable=tuple(Unreachable(name=target.name, reason="gone") for target in wanted.members)
    )
    own = changed(confirmed()[0], "m1", **DOWN).hosts[:1]
    alone = copy_with(nobody, hosts=own, unreachable=nobody.unreachable[1:])
    for blind in (nobody, alone):
        steps = plan_leave(blind, wanted, "m1")
        assert isinstance(steps, Refusal)
        assert "m2, m3: gone" in steps.message


def test_an_only_member_on_an_unreachable_host_has_no_cluster_to_leave() -> None:
    nobody = Observation(hosts=(), unreachable=(Unreachable(name="m1", reason="gone"),))
    assert plan_leave(nobody, desired(1), "m1") == ()
    assert "m1: gone" in why_nothing_to_leave(nobody, desired(1), "m1")


def test_a_leaving_member_is_removed_and_its_data_are_archived() -> None:
    assert kinds(plan_leave(*confirmed(), "m1")) == [RemoveMember, ArchiveData]


def test_a_leaving_member_on_an_unreachable_host_is_removed() -> None:
    seen, wanted = confirmed()
    assert kinds(plan_leave(without(seen, "m2"), wanted, "m2")) == [RemoveMember]


@pytest.mark.parametrize("name", ["m1", "m2"])
def test_a_member_leaves_wherever_the_run_was_killed(name: str) -> None:
    for cut in range(11):
        place = world(3)
        run(place)
        place.cut = 2 * place.changes + cut
        with suppress(KilledError):
            asyncio.run(leave_cluster(name, place.wanted, place))
        place.cut = None
        asyncio.run(leave_cluster(name, place.wanted, place))
        assert name not in place.listed
        assert place.machines[name].data is None
        assert place.leader() not in {None, name}


def test_a_member_does_not_leave_while_another_one_is_down() -> None:
    seen, wanted = confirmed()
    preview = plan_leave(changed(seen, "m3", **DOWN), wanted, "m2")
    assert isinstance(preview, Refusal)
    assert "m3" in preview.message
    assert not preview.retryable


def test_one_of_two_failed_members_leaves_if_the_healthy_ones_are_a_majority() -> None:
    seen, wanted = confirmed(5)
    down = without(changed(seen, "m3", **DOWN), "m2")
    assert kinds(plan_leave(down, wanted, "m2")) == [RemoveMember]
    assert kinds(plan_leave(changed(seen, "m3", **DOWN), wanted, "m3")) == [RemoveMember, ArchiveData]
    assert isinstance(plan_leave(down, wanted, "m1"), Refusal)


@pytest.mark.slow
@settings(max_examples=500, deadline=None, suppress_health_check=[HealthCheck.filter_too_much])
@given(st.lists(st.integers(0, 2**48), min_size=1, max_size=7))
@example([178_156_362_848_459, 1])
def test_after_any_member_leaves_the_healthy_ones_are_a_majority(numbers: list[int]) -> None:
    seen, wanted = situation(numbers, "any")
    assume(
        len({host.entries for host in seen.hosts if host.entries is not None}) == 1
    )  # all members report the same list
    voters = [entry for entry in seen.entries or () if not entry.learner]
    for member in wanted.voters:
        steps = plan_leave(seen, wanted, member.name)
        entry = find_entry(tuple(voters), member.peer_url)
        if entry and not isinstance(steps, Refusal) and any(isinstance(step, RemoveMember) for step in steps):
            others = [host for host in seen.hosts if host.name != member.name and host.entries is not None]
            well = [host for host in others if host.status and not host.status.learner]
            # The hosts of voters that are no longer configured are not read, but their peers report a failure.
            configured = {one.peer_url for one in wanted.voters}
            answering = [one for one in voters if one.peer_url not in {*configured, *seen.failed}]
            assert len(well) + len(answering) > (len(voters) - 1) // 2


def test_the_others_disconnect_from_a_member_before_it_is_removed() -> None:
    place = world(3)
    run(place)
    place.machines["m2"].reachable = False
    place.done.clear()
    asyncio.run(leave_cluster("m2", place.wanted, place))
    assert sorted(place.done[:2]) == [("disconnect", "m1"), ("disconnect", "m3")]
    assert [script for script, _ in place.done[2:]] == ["etcdctl"]


def test_a_failed_member_stays_if_the_healthy_ones_are_only_half_of_the_rest() -> None:
    seen, wanted = confirmed(5)
    weak = without(changed(changed(seen, "m3", **DOWN), "m4", **DOWN), "m2")
    assert isinstance(plan_leave(weak, wanted, "m2"), Refusal)


def test_a_member_does_not_leave_before_another_one_has_joined_again() -> None:
    seen, wanted = confirmed()
    preview = plan_leave(removed(seen, "m1"), wanted, "m2")
    assert isinstance(preview, Refusal)
    assert "m1: the member is not in the cluster at the moment" in preview.message
    assert preview.retryable


def test_a_member_leaves_although_others_joined_after_its_command_was_recorded() -> None:
    seen, _ = confirmed(5)
    before = desired(3)
    assert kinds(plan_leave(seen, before, "m2")) == [RemoveMember, ArchiveData]
    assert kinds(plan_leave(removed(seen, "m1"), before, "m2")) == [
        RemoveMember,
        ArchiveData,
    ]  # its record has only three members
    failed = copy_with(seen, failed=(etcd("m5").peer_url,))
    refusal = plan_leave(failed, before, "m2")
    assert isinstance(refusal, Refusal)
    assert "m5: etcd does not answer" in refusal.message


def test_a_member_of_a_cluster_without_quorum_does_not_leave() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **DOWN)
    assert isinstance(plan_leave(seen, wanted, "m1"), Refusal)


def test_the_last_member_does_not_leave() -> None:
    assert isinstance(plan_leave(*confirmed(1), "m1"), Refusal)


def test_the_data_of_a_removed_member_are_archived_after_a_killed_run() -> None:
    seen, wanted = confirmed()
    assert kinds(plan_leave(removed(seen, "m1"), wanted, "m1")) == [ArchiveData]


def test_a_previous_name_does_not_remove_the_member_that_now_has_its_peer_url() -> None:
    seen, wanted = confirmed()
    renamed = copy_with(wanted.target("m2"), name="n2")
    previous = copy_with(wanted, members=(wanted.target("m1"), renamed, wanted.target("m3")))
    there = changed(seen, "m2", name="n2")  # the same host, under the previous name
    for told in (there, changed(there, "n2", **DOWN), without(there, "n2")):
        assert plan_leave(told, previous, "n2") == ()
        assert why_nothing_to_leave(told, previous, "n2") == (
            "n2 is not a member of the cluster: the member at https://192.0.2.2:2380 is m2"
        )


def test_without_quorum_the_key_of_a_reinstalled_host_is_no_repair() -> None:
    """The member leaves because its new key is written. To advise that again would be a circle."""
    seen, wanted = confirmed()
    seen = changed(changed(seen, "m2", entries=None), "m3", **DOWN)
    seen = Observation(
        hosts=seen.hosts[1:], unreachable=(Unreachable(name="m1", reason="another key", has_other_host_key=True),)
    )
    assert can_skip_leave(seen, wanted, "m1")
    assert [issue.member for issue in plan_leave(seen, wanted, "m1").issues] == ["m3"]
