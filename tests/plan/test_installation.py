"""Hosts that lack files which only `pulumi up` installs."""

from etcd_cluster.advice.actions import Mount
from etcd_cluster.advice.fixes import fix_text
from etcd_cluster.common.invocation import SUBJECT, Subject
from etcd_cluster.plan.members.membership import plan_joins
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import Refusal, RemoveMember, Roll
from etcd_cluster.state.observed import Observation
from tests.helpers.generated_observations import UNITS, confirmed
from tests.helpers.observations import changed

RELEASE = "/opt/etcd/releases/3.6.16"
STOPPED = {"status": None, "entries": None, "unit": UNITS[2], "running": None}
WITHOUT_MEMBER = STOPPED | {"data": False, "identity": None, "initial": None, "current": None, "last_good": None}


def reinstalled(seen: Observation, name: str) -> Observation:
    return changed(seen, name, **WITHOUT_MEMBER, installed=False, missing=(RELEASE,))


def test_a_member_is_not_removed_before_its_host_can_start_it_again() -> None:
    seen, wanted = confirmed()
    for refused in (plan(reinstalled(seen, "m2"), wanted), plan_joins(reinstalled(seen, "m2"), wanted, "m2")):
        assert isinstance(refused, Refusal)
        assert f"the host of m2 lacks {RELEASE}" in refused.message
        for probe in ("true", "false", ""):
            SUBJECT.set(Subject(read_value=lambda _, value=probe: value))
            assert ("probe true" in fix_text(refused.fix), "If" in fix_text(refused.fix)) == (probe != "true", False)
    assert isinstance(plan(changed(seen, "m2", **WITHOUT_MEMBER), wanted)[0], RemoveMember)


def test_the_join_of_one_member_leaves_another_one_alone_whose_host_is_not_installed_yet() -> None:
    seen, wanted = confirmed()
    assert plan_joins(reinstalled(seen, "m2"), wanted, "m1") == ()


def test_without_quorum_the_data_that_are_left_are_restored_before_reinstalled_hosts_are_needed() -> None:
    seen, wanted = confirmed()
    refused = plan(changed(reinstalled(reinstalled(seen, "m2"), "m3"), "m1", entries=None), wanted)
    assert isinstance(refused, Refusal)
    assert "restore" in refused.message
    assert "lacks" not in refused.message


def test_files_on_a_disk_that_is_not_mounted_are_not_installed_again() -> None:
    seen, wanted = confirmed()
    refused = plan(changed(reinstalled(seen, "m2"), "m2", unmounted="/opt"), wanted)
    assert isinstance(refused, Refusal)
    assert refused.fix[0].actions[0] == Mount(member="m2", path="/opt")


def test_a_running_member_gets_its_unit_again_without_a_restart() -> None:
    seen, wanted = confirmed()
    assert plan(changed(seen, "m2", current=None), wanted) == (Roll(members=("m2",), restarted=False),)
