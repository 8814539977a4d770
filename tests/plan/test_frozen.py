"""A member whose process the kernel does not run."""

import pytest

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.plan.members.stop import refuse_stop
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.preview.preview import preview
from etcd_cluster.plan.steps import RemoveMember, RestartFrozen, WaitHealthy
from etcd_cluster.state.causes import RESTART_FROZEN
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Unit
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed, kinds, unreachable, well, with_settings

SILENT = {"status": None, "entries": None}
HEALTHY, WANTED = confirmed()
FROZEN = changed(HEALTHY, "m2", **SILENT, frozen=True)


def test_up_alone_restarts_a_frozen_member_and_waits_for_it():
    expected = preview(FROZEN, WANTED)
    assert "m2: etcd is frozen" in expected.state
    assert expected.steps.startswith("restart m2 (etcd is frozen), then wait until all members are healthy")
    assert expected.fix == (fix_option(UP),)


@pytest.mark.parametrize(
    "facts", [{}, {"defragmenting": True}, {"unit": Unit(load="loaded", active="activating", sub="start")}]
)
def test_a_member_that_is_only_silent_is_not_restarted(facts):
    assert kinds(plan(changed(HEALTHY, "m2", **SILENT, **facts), WANTED)) == [WaitHealthy]


def test_frozen_members_restart_together_without_quorum_also_if_a_change_waits():
    seen = changed(changed(FROZEN, "m3", **SILENT, frozen=True), "m1", entries=None)
    assert str(plan(seen, with_settings(WANTED, "other"))[0]) == "restart m2, m3 (etcd is frozen)"


def test_a_frozen_member_restarts_while_another_host_is_unreachable():
    assert kinds(plan(unreachable(changed(FROZEN, "m1", entries=None), "m3"), WANTED))[0] is RestartFrozen


def test_a_frozen_member_without_data_is_replaced_and_not_started():
    assert kinds(plan(changed(FROZEN, "m2", data=False), WANTED))[0] is RemoveMember


def test_no_health_check_waits_for_a_frozen_member():
    assert [issue.final for issue in health_issues(FROZEN, WANTED)] == [True]


def test_a_refusal_beside_a_frozen_member_has_the_command_that_restarts_it():
    assert RESTART_FROZEN in refuse_stop("m3", FROZEN, WANTED, well("m1", "m3")).message
