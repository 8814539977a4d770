"""No plan starts a member with force-new-cluster, or discards the data of the members that it expelled."""

import pytest

from etcd_cluster.advice.actions import MoveAway
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.findings.refusals import refuse_reboots
from etcd_cluster.plan.maintenance.planner import plan_reboot
from etcd_cluster.plan.members.stop import healthy_client_urls, refuse_stop
from etcd_cluster.plan.planner import plan, plan_early_joins
from etcd_cluster.plan.restore.abort import plan_abort
from etcd_cluster.plan.restore.planner import plan_restore
from etcd_cluster.plan.restore.steps import Snapshot
from etcd_cluster.plan.steps import AddLearner, ArchiveData, Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.inspection import Inspection
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import Origin
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import BARE, DOWN, changed, kinds, removed, without
from tests.model.restore_search import begun, running
from tests.model.restores import doing, fresh, restoring
from tests.model.search import Search
from tests.model.seen import look, observation, wanted

CONFIG = "/opt/etcd/cfg/etcd.yml"
SNAPSHOT = Snapshot(token="t2", origin=Origin(former=(), sha256="1f"), source="a backup", bump=10)
PLANNERS = {
    "up": plan,
    "join": lambda seen, target: plan_early_joins(seen, target, "m2"),
    "reboot": lambda seen, target: plan_reboot(seen, target, ["m1"], ()),
    "shutdown": lambda seen, target: refuse_stop("m1", seen, target, healthy_client_urls(seen, target)),
    "restore": lambda seen, target: plan_restore(seen, target, SNAPSHOT),
}


@pytest.mark.parametrize("command", PLANNERS)
def test_the_option_is_refused(command: str) -> None:
    seen, target = confirmed()
    assert not isinstance(PLANNERS[command](seen, target), Refusal)
    refusal = PLANNERS[command](changed(seen, "m1", forcing_files=(CONFIG,)), target)
    assert f"force-new-cluster is set on m1 ({CONFIG})" in refusal.message


def test_the_abort_of_a_restore_refuses_the_option() -> None:
    one = running(Search(), 3)
    token = fresh(one)
    while not begun(one):
        one = doing(restoring(one, token)[0], one).done
    seen = observation(look(one))
    assert "force-new-cluster" in str(plan_abort(changed(seen, "m1", forcing_files=(CONFIG,)), wanted(one.target)))


def expelled() -> tuple[Observation, Desired]:
    seen, target = confirmed()
    return changed(removed(removed(seen, "m2"), "m3"), "m2", **DOWN), target


def moved_away(refusal: object) -> list[tuple[str, ...]]:
    """Return, for each option of the fix, the members whose data it sets aside."""
    assert isinstance(refusal, Refusal), refusal
    assert all(option.loses_data for option in refusal.fix)
    return [action.members for option in refusal.fix for action in option.actions if isinstance(action, MoveAway)]


def test_the_user_chooses_between_the_data_of_the_only_voter_and_of_the_expelled_members() -> None:
    seen, target = expelled()
    assert moved_away(plan(seen, target)) == [("m2", "m3"), ("m1",)]
    assert moved_away(plan_early_joins(seen, target, "m2")) == [("m2",)]


def test_the_data_of_a_minority_is_protected_but_not_offered_as_the_cluster() -> None:
    seen, target = expelled()
    assert moved_away(plan(changed(seen, "m2", **BARE), target)) == [("m3",)]
    assert moved_away(plan(without(seen, "m2"), target)) == [("m3",)]


def test_expelled_members_join_after_the_user_gave_up_their_data() -> None:
    seen, target = expelled()
    assert AddLearner in kinds(plan(changed(changed(seen, "m2", **BARE), "m3", **BARE), target))
    rebuilt = tuple(one if one.name == "m1" else copy_with(one, rebuild=1) for one in target.members)
    assert ArchiveData in kinds(plan(seen, copy_with(target, members=rebuilt)))


def test_a_member_that_a_quorum_removed_joins_again() -> None:
    seen, target = confirmed()
    assert ArchiveData in kinds(plan(removed(seen, "m2"), target))


@pytest.mark.parametrize(
    ("inspection", "is_refused"),
    [
        (Inspection(changed=("/opt/etcd/revisions/a/cfg/etcd.yml",)), True),
        (Inspection(changed=("/etc/systemd/system/etcd.service",)), True),
        (Inspection(problem="it timed out"), True),
        (Inspection(changed=("/etc/systemd/system/etcd.service.d/nice.conf",)), False),
        (Inspection(failed_probes={"journal": "it is empty"}), False),
    ],
)
def test_a_reboot_needs_the_installed_files(inspection: Inspection, is_refused: bool) -> None:
    seen = copy_with(confirmed()[0], inspections={"m1": inspection})
    assert (refuse_reboots(seen, ["m1"]) is not None) == is_refused
    assert refuse_reboots(seen, ["m2"]) is None
