"""What an alarm of etcd blocks, and what ends the alarm."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan, plan_early_joins
from etcd_cluster.plan.steps import DisarmAlarms, Refusal, Roll
from etcd_cluster.state.desired import DesiredPreflight
from etcd_cluster.state.observed import Observation
from tests.helpers.desired_states import desired, file_set
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import kinds
from tests.helpers.symptoms import with_status

GIB = 1 << 30


def alarmed(seen: Observation, error: str, **status: object) -> Observation:
    """The same observation, in which every member reports this alarm."""
    for host in seen.hosts:
        if host.status:
            seen = with_status(seen, host.name, errors=(error,), **status)
    return seen


def test_a_larger_quota_is_rolled_out_to_a_full_database_and_ends_the_alarm() -> None:
    full = alarmed(confirmed()[0], "memberID:1 alarm:NOSPACE ", db_size=2 * GIB)
    larger = {"preflight": DesiredPreflight(quota=4 * GIB)}
    assert kinds(plan(full, copy_with(desired(3, file_set("larger")), **larger)))[-1] is Roll
    assert kinds(plan(full, copy_with(desired(3), **larger))) == [DisarmAlarms]


def test_the_larger_quota_does_not_pause_while_the_database_is_full() -> None:
    full = alarmed(confirmed()[0], "memberID:1 alarm:NOSPACE ", db_size=2 * GIB)
    wanted = copy_with(desired(3, file_set("larger")), preflight=DesiredPreflight(quota=4 * GIB), pause_after=1)
    assert [str(fix_option) for fix_option in plan(full, wanted).fix] == [
        "In the project directory, run:\n  pulumi config rm --path etcd-cluster:pause_after &&\n  pulumi up"
    ]


@pytest.mark.parametrize("quota", [0, 2 * GIB])
def test_other_changes_are_refused_while_the_database_is_full(quota: int) -> None:
    full = alarmed(confirmed()[0], "memberID:1 alarm:NOSPACE ", db_size=2 * GIB)
    refused = plan(full, copy_with(desired(3, file_set("other")), preflight=DesiredPreflight(quota=quota)))
    assert isinstance(refused, Refusal)
    assert "etcd-cluster:settings.quota 3GiB" in refused.message


def test_a_corrupt_alarm_is_refused_with_any_quota() -> None:
    corrupt = alarmed(confirmed()[0], "memberID:2 alarm:CORRUPT ")
    refused = plan(corrupt, copy_with(desired(3), preflight=DesiredPreflight(quota=4 * GIB)))
    assert isinstance(refused, Refusal)
    assert "  etcdctl alarm disarm\nThen add 1 to `rebuild`" in refused.message


def test_no_member_gets_a_quota_that_one_database_has_reached() -> None:
    seen = with_status(confirmed()[0], "m2", db_size=GIB)
    lower = copy_with(desired(3, file_set("lower")), preflight=DesiredPreflight(quota=GIB))
    for refused in (plan(seen, lower), plan_early_joins(seen, lower, "m1")):
        assert "With this quota, etcd accepts no writes" in refused.message
    assert kinds(plan(seen, copy_with(lower, preflight=DesiredPreflight(quota=2 * GIB))))[-1] is Roll
    assert plan(seen, copy_with(desired(3), preflight=lower.preflight)) == ()
