"""The checks that run just before a member stops or is uninstalled, and before the next VM is replaced."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.links import unless_links_block
from etcd_cluster.plan.members.leave import can_release_host
from etcd_cluster.plan.members.stop import refuse_stop
from etcd_cluster.plan.restore.participants import participants
from etcd_cluster.plan.steps import Refusal, RemoveMember, Roll
from etcd_cluster.state.mixups import mixed_up_host
from etcd_cluster.state.observed import BrokenLink, Entry, Observation
from etcd_cluster.workflows.members.guard import HealthBefore, awaited_issues
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import DOWN, alone, changed, listed, unreachable, well, without
from tests.helpers.wrapping import one_line

HEALTHY, DESIRED = confirmed()
ON_VMS = copy_with(DESIRED, members=tuple(copy_with(member, data_volume=True) for member in DESIRED.members))


def with_broken_link(source: str, target: str) -> Observation:
    return copy_with(HEALTHY, broken_links=(BrokenLink(source=source, target=target, port=2380),))


def test_without_quorum_only_a_member_that_has_no_data_is_uninstalled() -> None:
    stopped = changed(alone(), "m1", **DOWN)
    assert not can_release_host(stopped, DESIRED, "m1")
    assert can_release_host(changed(stopped, "m1", data=False), DESIRED, "m1")


def test_a_member_is_not_stopped_if_only_a_learner_could_keep_the_quorum() -> None:
    learner = Entry(
        id="4", name="m4", peer_url="https://192.0.2.4:2380", client_url="https://192.0.2.4:2379", learner=True
    )
    refusal = refuse_stop("m1", listed(HEALTHY, learner), DESIRED, well("m1", "m2", "m4"))
    assert "m1 cannot be stopped: 1 of the other members are healthy" in one_line(refusal.message)
    assert "pulumi up" in refusal.message


def test_a_broken_link_of_the_leader_blocks_only_steps_that_stop_a_serving_member() -> None:
    observation = with_broken_link("m1", "m2")
    assert isinstance(unless_links_block((Roll(members=("m3",), restarted=True),), observation), Refusal)
    switch = (Roll(members=("m3",), restarted=False),)
    assert unless_links_block(switch, observation) == switch

    peer_url = DESIRED.member("m3").peer_url
    removal = (RemoveMember(members=("m3",), peer_url=peer_url),)
    assert isinstance(unless_links_block(removal, observation), Refusal)
    assert unless_links_block(removal, copy_with(observation, failed=(peer_url,))) == removal


def test_a_restore_does_not_offer_to_skip_a_member_whose_ssh_settings_lead_to_another_one() -> None:
    observation = copy_with(without(HEALTHY, "m2"), unreachable=(mixed_up_host("m2", "m3"),))
    text = participants(observation, DESIRED, ()).message
    assert "the SSH settings of m2 lead to the host of m3" in text
    assert "--lost" not in text


def test_the_next_vm_waits_until_this_one_answers_and_votes() -> None:
    def issues(observation: Observation) -> list[str]:
        found = awaited_issues("m2", observation, ON_VMS, well("m1", "m2", "m3"), HealthBefore())
        return [f"{issue.member}: {issue.message}" for issue in found]

    entries = tuple(copy_with(entry, learner=entry.name == "m2") for entry in HEALTHY.member_list)
    assert issues(HEALTHY) == []
    assert issues(changed(HEALTHY, "m2", entries=entries)) == ["m2: the member is not a voter"]
    assert issues(unreachable(HEALTHY, "m2")) == ["m2: the host is unreachable: no route to host"]
