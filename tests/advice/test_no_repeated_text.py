"""Each thing is said once, and truly."""

import asyncio
from itertools import count
from types import SimpleNamespace

import pytest

from etcd_cluster.advice.errors import NotHealthyError
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.cli.status.table import status_table
from etcd_cluster.observe.wait import wait_until
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import ArchiveData
from etcd_cluster.state.desired import DesiredLimits
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Unit
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import BARE, DOWN, changed
from tests.helpers.symptoms import MISMATCH, crashed


def test_status_has_a_cause_once_although_it_is_also_the_reason_of_the_refusal() -> None:
    assert status_table(build_status(crashed(MISMATCH), confirmed()[1])).count("is damaged") == 1


def test_status_has_one_line_for_members_without_quorum() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, entries=None)
    assert status_table(build_status(seen, wanted)).count("etcd reports no leader") == 1


def test_a_wait_prints_no_line_twice_although_the_unit_changes_its_state(capsys: pytest.CaptureFixture[str]) -> None:
    seconds, looks = count(step=5), count()

    async def look() -> tuple[HealthIssue, ...]:
        unit = Unit(load="loaded", active="activating", sub="start" if next(looks) % 2 else "auto-restart")
        seen, desired = confirmed()
        for name in ("m1", "m2"):
            seen = changed(seen, name, **DOWN | {"unit": unit, "journal": "info: starting"})
        issues = health_issues(seen, desired)
        return tuple(issue for issue in issues if str(unit) in issue.message)

    hosts = SimpleNamespace(clock=lambda: next(seconds), sleep=lambda _: asyncio.sleep(0))
    with pytest.raises(NotHealthyError):
        asyncio.run(wait_until(look, hosts, DesiredLimits(step=300), "step"))
    lines = [line.split("s  ", 1)[1] for line in capsys.readouterr().err.splitlines()]
    assert lines[0].startswith("waiting: m1, m2: etcd does not answer")
    assert all(line.startswith("still waiting") for line in lines[1:])
    assert 1 < len(set(lines)) == len(lines) <= 5


def test_deleted_data_are_not_archived() -> None:
    assert ArchiveData(members=("m1",), has_data=False).action == "remove the former identity of m1"


def test_a_new_member_is_not_called_they() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **BARE)
    assert str(plan(seen, wanted)[1]) == "start m1, m2, m3"
