"""What is shown and planned while links between members are broken. m1 is the leader."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import UpdateFirewall, WaitHealthy
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import BrokenLink
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed, kinds, refusal_message, with_settings

HEALTHY, WANTED = confirmed()
LEADERLESS = changed(changed(changed(HEALTHY, "m1", entries=None), "m2", entries=None), "m3", entries=None)


def cut(seen, *routes):
    links = tuple(BrokenLink(source=source, target=target, port=2380) for source, target in map(str.split, routes))
    return copy_with(seen, broken_links=links)


def test_status_names_the_link_with_its_fix_and_fails():
    status = build_status(cut(HEALTHY, "m2 m3", "m3 m2"), WANTED)
    assert "3 of 3 members healthy, broken link between m2 and m3, leader m1" in status.state
    assert "port 2380 in both directions between m2 and m3" in str(status.preview.fix[0])
    assert status.warnings[0].startswith("m2 and m3 cannot connect to each other.")
    assert not status.as_desired


def test_no_run_waits_for_a_member_that_is_cut_off_from_the_leader_or_restarts_it():
    seen = cut(changed(HEALTHY, "m3", entries=None), "m3 m1")
    [issue] = health_issues(seen, WANTED)
    assert issue.headline == "m3: etcd has no quorum, because m3 cannot connect to m1"
    for wanted in (WANTED, with_settings(WANTED, "other")):
        assert refusal_message(seen, wanted).startswith("m3 cannot become healthy: m3 cannot connect to m1.")


def test_links_are_blamed_for_a_missing_leader_only_if_no_election_is_possible():
    assert kinds(plan(cut(LEADERLESS, "m2 m3"), WANTED)) == [WaitHealthy]
    assert "m1, m2, m3 cannot become healthy" in refusal_message(cut(LEADERLESS, "m1 m2", "m1 m3", "m2 m3"), WANTED)


def test_a_changed_firewall_of_this_program_is_repaired_because_it_may_be_the_cause():
    seen = cut(changed(HEALTHY, "m2", files=""), "m3 m2")
    assert kinds(plan(seen, with_settings(WANTED, "other")))[0] is UpdateFirewall
