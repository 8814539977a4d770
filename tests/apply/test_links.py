"""Broken links between members, on simulated hosts. m1 is the leader."""

import asyncio

import pytest

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.links import with_links
from etcd_cluster.observe.wait import wait_healthy
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import RemoveMember
from etcd_cluster.workflows.members.leave import leave_cluster
from etcd_cluster.workflows.members.shutdown import stop_member
from tests.apply.maintained import maintained
from tests.helpers.observations import BARE, changed, with_settings
from tests.helpers.runs import run


def roll_out(place):
    place.wanted = with_settings(place.wanted, "other")
    run(place)


INTERRUPT_THE_LEADER = {
    "rollout": roll_out,
    "reboot": lambda place: place.command("reboot"),
    "defrag": lambda place: place.command("defrag"),
    "leave": lambda place: asyncio.run(leave_cluster("m1", place.wanted, place)),
    "shutdown": lambda place: asyncio.run(stop_member("m1", place.wanted, place)),
}


@pytest.mark.parametrize("command", INTERRUPT_THE_LEADER)
def test_nothing_changes_until_the_link_between_the_only_two_followers_is_repaired(command):
    place = maintained(cut_routes={("m3", "m2")})
    with pytest.raises(RefusalError, match=r"(?s)m3 cannot connect to m2.*port 2380 .* between m2 and m3"):
        INTERRUPT_THE_LEADER[command](place)
    assert not place.done
    place.cut_routes.clear()
    INTERRUPT_THE_LEADER[command](place)
    assert place.leader() != "m1"


@pytest.mark.parametrize("command", INTERRUPT_THE_LEADER)
def test_leadership_moves_to_the_member_whose_links_all_work(command):
    place = maintained(5, cut_routes={("m2", "m3"), ("m5", "m3")})
    INTERRUPT_THE_LEADER[command](place)
    assert place.leader() == "m4"


def test_a_follower_reboots_if_the_leader_has_all_its_links():
    place = maintained(cut_routes={("m3", "m2")})
    place.command("reboot", "m2")
    assert place.ran("reboot") == ["m2"]


def test_a_member_that_could_not_connect_to_the_leader_again_does_not_reboot_but_can_leave():
    place = maintained(cut_routes={("m2", "m1")})
    with pytest.raises(RefusalError, match="the leader m1 has a broken link"):
        place.command("reboot", "m2")
    asyncio.run(leave_cluster("m2", place.wanted, place))
    assert place.voters() == ["m1", "m3"]


def test_a_stopped_member_starts_and_the_run_warns_of_the_link(capsys):
    place = maintained(5, cut_routes={("m3", "m2")})
    place.machines["m4"].wanted, place.machines["m4"].running = False, None
    run(place)
    assert place.healthy("m4")
    assert "m3 cannot connect to m2. A member without" in capsys.readouterr().err


def test_a_member_that_stops_after_the_observation_has_no_broken_link():
    place = maintained()
    seen = asyncio.run(observe(place.wanted, place))
    place.machines["m2"].wanted, place.machines["m2"].running = False, None
    assert not asyncio.run(with_links(seen, place.wanted, place)).broken_links


def test_a_link_that_fails_once_is_not_broken(monkeypatch):
    place = maintained(cut_routes={("m3", "m2")})
    seen, run_script = asyncio.run(observe(place.wanted, place)), place.run

    async def heals(name, script, seconds=None):
        if script.name == "observe":
            place.cut_routes.clear()
        return await run_script(name, script, seconds)

    monkeypatch.setattr(place, "run", heals)
    assert not asyncio.run(with_links(seen, place.wanted, place)).broken_links


def test_a_health_check_tries_no_link():
    place = maintained(cut_routes={("m3", "m2")})
    assert not asyncio.run(wait_healthy(place.wanted, place, "step")).broken_links


def shrink(place, size):
    members = place.wanted.members
    place.wanted = copy_with(place.wanted, members=members[:size], departed=members[size:])
    run(place)


def test_the_links_of_a_member_that_has_left_the_configuration_count_while_it_votes():
    place = maintained(cut_routes={("m3", "m1")}, moved_to="m2")
    with pytest.raises(RefusalError, match="m3 cannot connect to m1"):
        shrink(place, 1)
    assert len(place.voters()) == 3


def test_the_links_of_a_removed_member_do_not_block_the_next_removal():
    place = maintained(5, cut_routes={("m4", "m1")})
    shrink(place, 3)
    assert place.voters() == ["m1", "m2", "m3"]


def test_a_link_that_breaks_with_a_restart_stops_the_rollout(monkeypatch):
    place = maintained()
    run_script = place.run

    async def breaks(name, script, seconds=None):
        if script.name == "switch_file_set":
            place.cut_routes.add(("m2", "m1"))
        return await run_script(name, script, seconds)

    monkeypatch.setattr(place, "run", breaks)
    with pytest.raises(RefusalError, match="m2 cannot connect to m1"):
        roll_out(place)
    assert len(place.ran("switch_file_set")) == 1


def test_links_that_worked_in_the_pause_of_a_health_check_count_only_for_a_moment():
    place = maintained()
    seen = asyncio.run(wait_healthy(place.wanted, place, "step", tries_links=True))
    place.cut_routes.add(("m3", "m2"))
    assert not asyncio.run(with_links(seen, place.wanted, place)).broken_links
    asyncio.run(place.sleep(1.5))
    assert asyncio.run(with_links(seen, place.wanted, place)).broken_links


def close_client_port_of_m2(place, monkeypatch, is_closed):
    run_script = place.run

    async def with_closed_port(name, script, seconds=None):
        if script.values.get("PLANE") == "client" and is_closed():
            return f"{place.wanted.target('m2').address}/2379"
        return await run_script(name, script, seconds)

    monkeypatch.setattr(place, "run", with_closed_port)


@pytest.mark.parametrize(
    ("command", "script"), [("rollout", "switch_file_set"), ("reboot", "reboot"), ("defrag", "defrag")]
)
def test_a_run_stops_at_the_first_host_whose_client_port_closes(command, script, monkeypatch):
    place = maintained()
    close_client_port_of_m2(place, monkeypatch, lambda: place.ran(script))
    with pytest.raises(RefusalError, match=r"(?s)got worse during this run.*Open TCP port 2379 in the firewall of m2"):
        INTERRUPT_THE_LEADER[command](place)
    assert place.ran(script) == ["m2"]


def test_a_client_port_that_was_closed_before_stops_only_the_reboot_of_other_hosts(monkeypatch):
    place = maintained()
    close_client_port_of_m2(place, monkeypatch, lambda: True)
    roll_out(place)
    place.command("reboot", "m2")
    with pytest.raises(RefusalError, match="Open TCP port 2379"):
        place.command("reboot", "m1", "m3")
    assert place.ran("reboot") == ["m2"]


def rebuild(place, name: str) -> None:
    members = [copy_with(one, rebuild=1) if one.name == name else one for one in place.wanted.members]
    place.wanted = copy_with(place.wanted, members=tuple(members))


@pytest.mark.parametrize("route", [("m3", "m2"), ("m2", "m3"), ("m3", "m1")])
@pytest.mark.parametrize("is_running", [True, False])
def test_a_member_is_rebuilt_only_if_it_could_reach_all_others(route, is_running: bool):
    place = maintained(cut_routes={route})
    place.translated_source = "203.0.113.9"
    if not is_running:
        place.machines["m3"].wanted, place.machines["m3"].running = False, None
    rebuild(place, "m3")
    with pytest.raises(RefusalError, match=r"(?s)m3 is not removed.*has\s+\(203\.0\.113\.9.*inet etcd.*source NAT"):
        run(place)
    assert not place.done
    place.cut_routes.clear()
    repaired = asyncio.run(with_links(asyncio.run(observe(place.wanted, place)), place.wanted, place))
    assert isinstance(plan(repaired, place.wanted)[0], RemoveMember)


def test_the_new_host_of_a_member_has_no_broken_link_while_the_firewalls_list_its_previous_host():
    place = maintained(cut_routes={("m3", "m1")})
    seen = asyncio.run(observe(place.wanted, place))
    moved = copy_with(place.wanted.target("m3"), address="192.0.2.30")
    wanted = copy_with(place.wanted, members=(*place.wanted.members[:2], moved))
    bare = changed(seen, "m3", **BARE)
    assert asyncio.run(with_links(bare, place.wanted, place)).broken_links
    assert not asyncio.run(with_links(bare, wanted, place)).broken_links
