"""A paused VM can resume at any time, and a learner has no vote yet. Neither counts as down or as a voter."""

import json

import pytest

from etcd_cluster.state.observed import Entry
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import listed
from tests.helpers.wrapping import one_line
from tests.walk.commands import STATUS, UP, command, ending
from tests.walk.configuration import Hardware
from tests.walk.etcd import settle
from tests.walk.histories import add_m4, cluster, configure, killed_when
from tests.walk.vms import domain_of
from tests.walk.world import World


def votes(world: World) -> dict[str, str]:
    members = json.loads(ending(world, *STATUS, "--stack", "s")[1])["members"]
    return {member["name"]: member["vote"] for member in members}


def with_two_silent_vms(state: str) -> World:
    """Return a cluster without quorum, in which only libvirt knows the state of m2 and m3."""
    world = cluster(vms=Hardware())
    for name in ("m2", "m3"):
        machine = world.machines[name]
        machine.power = {"undefined": "lost", "running": "hangs"}.get(state, "off")
        machine.stop()
        domain_of(name, world.hypervisors[world.uris[name]]).state = state
    settle(world)
    return world


@pytest.mark.parametrize("state", ["paused", "pmsuspended", "in shutdown", "running"])
def test_the_vote_of_a_vm_that_can_still_run_is_unknown(state: str) -> None:
    shown = votes(with_two_silent_vms(state))
    assert (shown["m2"], shown["m3"]) == ("unknown", "unknown")


@pytest.mark.parametrize("state", ["shut off", "crashed", "undefined"])
def test_the_member_on_a_vm_that_cannot_run_is_down(state: str) -> None:
    shown = votes(with_two_silent_vms(state))
    assert (shown["m2"], shown["m3"]) == ("down", "down")


def test_no_vm_is_replaced_while_the_quorum_depends_on_paused_ones() -> None:
    world = with_two_silent_vms("paused")
    configure(world, vms=Hardware(memory=2))
    before = world.copy()

    refused = command(world, *UP)

    assert (refused.code, world.machines, world.stack.vms) == (3, before.machines, before.stack.vms)
    assert "its VM is paused" in one_line(refused.message)


def test_a_learner_that_is_not_configured_does_not_count_as_a_voter() -> None:
    world = cluster()
    add_m4(world)
    world = killed_when(lambda now: now.machines["m4"].running, world)
    assert world.cluster_of("m4").entries["m4"].learner
    world.configuration = world.configuration.without("m4")
    stack = world.stack.pulumi
    stack.resources = tuple(one for one in stack.resources if "-m4" not in one.name)

    assert votes(world) == {"m1": "votes", "m2": "votes", "m3": "votes", "m4": "unknown"}


@pytest.mark.parametrize(("is_learner", "vote"), [(True, "unknown"), (False, "votes")])
def test_a_learner_has_no_vote_even_if_no_health_check_of_it_has_failed(is_learner: bool, vote: str) -> None:
    healthy, desired = confirmed()
    entry = Entry(id="9", name="m9", peer_url="https://192.0.2.9:2380", client_url="", learner=is_learner)
    members = build_status(listed(healthy, entry), desired).members
    assert [member.vote for member in members if member.name == "m9"] == [vote]
