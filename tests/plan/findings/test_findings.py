"""Each finding appears with its cause, and stays silent without it."""

import json
from datetime import UTC, datetime, timedelta

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.past import parse_past
from etcd_cluster.plan.findings.findings import findings
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import EnableUnits, Refusal, RepairOwner
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.inspection import HostSetup, Inspection
from etcd_cluster.state.observed import BrokenLink, Observation
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.desired_states import desired, with_last_run
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed

HEALTHY, DESIRED = confirmed()
NOW = HEALTHY["m2"].clock
STARTING, STARTED = "Starting etcd.service - etcd...", "Started etcd.service - etcd."
AGAIN = "etcd.service: Scheduled restart job, restart counter is at 1."
KILLED = ["etcd.service: Main process exited, code=killed, status=9/KILL", "etcd.service: Failed with result 'signal'."]
FAILED = [
    "etcd.service: Main process exited, code=exited, status=1/FAILURE",
    "etcd.service: Failed with result 'exit-code'.",
]
LEADS, ELECTED = '{"msg":"a1 became leader at term 3"}', '{"msg":"raft.node: a1 elected leader a1 at term 3"}'
ASKED = '{"msg":"a1 [term 2] received MsgTimeoutNow from b2 and starts an election to get leadership."}'


def inspected(seen: Observation = HEALTHY, **facts: object) -> Observation:
    return copy_with(seen, inspections={"m1": Inspection(), "m2": Inspection(**facts), "m3": Inspection()})


def with_journal(*texts: str, ago: float = 10, restarts: int = 0, seen: Observation = HEALTHY) -> Observation:
    """The clocks of these tests begin at 0, so the host's one goes on instead."""
    lines = [f"{NOW:.6f} m2 etcd[7]: {text}" for text in texts]
    return inspected(changed(seen, "m2", clock=NOW + ago), past=parse_past(lines, restarts))


def slow(took: str) -> str:
    return json.dumps({"level": "warn", "msg": "slow fdatasync", "took": took}, separators=(",", ":"))


def kinds(seen: Observation) -> list[str]:
    return [finding.kind for finding in findings(seen, DESIRED)]


TROUBLES = {
    "changed_files": inspected(changed=("/opt/etcd/cfg/etcd.yml",)),
    "client_port": copy_with(HEALTHY, closed_ports=(BrokenLink(source="m1", target="m2", port=2379),)),
    "disabled": inspected(changed(HEALTHY, "m2", disabled=("etcd.service",))),
    "not_checked": inspected(problem="no answer"),
    "passing_mount": inspected(passing_mount="/opt/etcd/data"),
    "passing_rule": inspected(passing_ports=(2379,)),
    "unreadable_files": inspected(unreadable=("/opt/etcd/ssl/peer.key",)),
}


def test_a_sound_cluster_has_no_finding() -> None:
    assert kinds(inspected()) == []
    assert build_status(inspected(), DESIRED).as_desired


@pytest.mark.parametrize("kind", TROUBLES)
def test_with_a_trouble_status_is_not_content_and_has_a_fix(kind: str) -> None:
    status = build_status(TROUBLES[kind], DESIRED)
    assert [(finding.kind, finding.members) for finding in status.findings] == [(kind, ("m2",))]
    assert not status.as_desired
    assert status.preview.fix


def test_a_broken_link_explains_a_closed_client_port() -> None:
    link = BrokenLink(source="m1", target="m2", port=2380)
    assert kinds(copy_with(TROUBLES["client_port"], broken_links=(link,))) == ["broken_link"]


def test_the_plan_repairs_units_and_owners_without_a_restart() -> None:
    seen = changed(TROUBLES["disabled"], "m3", has_wrong_owner=True)
    assert plan(seen, DESIRED) == (EnableUnits(members=("m2",), units="etcd.service"), RepairOwner(members=("m3",)))


def test_an_etcd_that_runs_as_a_previous_user_keeps_its_files_until_it_stops() -> None:
    seen = changed(HEALTHY, "m2", has_wrong_owner=True, runs_as_other=True, wrong_owner_of="/opt/etcd/data")
    assert plan(seen, DESIRED) == ()
    [finding] = findings(inspected(seen), DESIRED)
    assert finding.fix[0].actions[0].command == "systemctl stop etcd"


@pytest.mark.parametrize(
    ("end", "reason"),
    [
        (KILLED, "the signal KILL"),
        (["etcd.service: Failed with result 'oom-kill'."], "too little memory"),
        (['{"level":"fatal","msg":"failed to save","error":"disk gone"}', *FAILED], "failed to save: disk gone"),
        ([], "told it to stop"),
    ],
)
def test_ends_of_the_process_are_counted_with_their_cause_and_change_no_exit_code(end: list[str], reason: str) -> None:
    status = build_status(with_journal(*[*end, AGAIN, STARTING, STARTED] * 4, restarts=4), DESIRED)
    [finding] = status.findings
    assert "exited 4 times" in finding.message
    assert reason in finding.message
    assert status.as_desired


def test_ends_do_not_count_after_an_hour_after_a_restart_or_before_the_first_start_has_succeeded() -> None:
    assert kinds(with_journal(*KILLED, AGAIN, restarts=1)) == ["process_ends"]
    assert kinds(with_journal(*KILLED, AGAIN, restarts=1, ago=3601)) == []
    assert kinds(with_journal(*KILLED, AGAIN, restarts=0)) == []
    assert kinds(with_journal(STARTING, *FAILED, AGAIN, STARTING, STARTED, restarts=1)) == []


@pytest.mark.parametrize("times", [["2.01s"] * 3, ["8.2s"], ["1m3.5s"]])
def test_a_slow_disk_is_named_until_five_minutes_are_quiet(times: list[str]) -> None:
    assert kinds(with_journal(*map(slow, times))) == ["slow_disk"]
    assert kinds(with_journal(*map(slow, times), ago=301)) == []


def test_single_slow_writes_of_a_busy_host_are_no_finding() -> None:
    assert kinds(with_journal(slow("1.2s"), slow("2.4s"))) == []


def test_the_plan_does_not_wait_for_a_member_with_a_slow_disk() -> None:
    refusal = plan(with_journal(slow("8s"), seen=changed(HEALTHY, "m2", entries=None)), DESIRED)
    assert isinstance(refusal, Refusal)
    assert [issue.fix[0].actions[0].task for issue in refusal.issues] == ["repair_disk"]


def test_only_elections_that_nobody_has_asked_for_count() -> None:
    assert kinds(with_journal(*[LEADS, ELECTED] * 4)) == ["elections"]
    assert kinds(with_journal(*[LEADS, ELECTED] * 3)) == []
    assert kinds(with_journal(*[LEADS, ELECTED] * 4, ago=901)) == []
    assert kinds(with_journal(*[ASKED, LEADS, ELECTED] * 4)) == []
    assert kinds(with_journal(*[STARTING, LEADS, ELECTED] * 4)) == []


def test_status_has_a_row_for_a_voter_that_is_not_configured() -> None:
    seen = Observation(hosts=HEALTHY.hosts[:2], failed=(DESIRED.member("m3").peer_url,))
    status = build_status(seen, desired(2))
    assert status.state.startswith("2 of 3 members healthy")
    assert [(member.name, member.is_healthy) for member in status.members] == [("m1", 1), ("m2", 1), ("m3", 0)]


def test_the_copy_of_a_disk_is_not_taken_for_a_member_that_has_moved() -> None:
    copy = copy_with(HEALTHY["m2"], name="m4", status=None, entries=None)
    refusal = plan(Observation(hosts=(*HEALTHY.hosts, copy)), desired(4))
    assert [action.action for action in refusal.fix[0].actions] == ["on_host", "move_away", "again"]
    assert refusal.fix[0].actions[0].members == ("m4",)


@pytest.mark.parametrize(
    ("name", "keys", "action"),
    [
        ("server", {}, "pulumi"),
        ("peer-ca", {}, "raise_key"),
        ("peer-ca", {"renewal": Rotation(generation=2, phase="trust")}, "pulumi"),
        ("peer-ca", {"renewal": Rotation(phase="trust", adopted=True), "adopt": "c1"}, "set_key"),
    ],
)
def test_a_certificate_is_due_within_its_time_for_renewal(name: str, keys: dict, action: str) -> None:
    wanted = with_last_run(DESIRED, renew_clients=timedelta(days=30), renew_authorities=timedelta(days=30))
    wanted = copy_with(wanted, **keys)

    def found(days: int) -> list[tuple[str, str]]:
        seen = inspected(certificates={name: datetime.fromtimestamp(NOW, UTC) + timedelta(days=days)})
        others = [one for one in findings(seen, wanted) if one.kind != "rotation"]
        return [(one.kind, one.fix[0].actions[0].action) for one in others]

    assert (found(29), found(31)) == ([("due", action)], [])


@pytest.mark.parametrize(
    ("setups", "missed"),
    [
        ("a1 a2 a3", []),
        ("a1 b2 b3", [("m1",)]),
        ("b3 a1 a2", [("m2", "m3")]),
        ("-0 -0 -0", []),
        ("a1 -0 a1", [("m2",)]),
    ],
    ids=["all reached", "one was off", "a run has failed", "an earlier release", "off during the upgrade"],
)
def test_a_host_whose_setup_is_older_than_the_latest_has_missed_a_change(setups: str, missed: list) -> None:
    inspections = {
        f"m{number}": Inspection(setup=HostSetup(digest=digest, time=int(time)))
        for number, (digest, time) in enumerate(setups.split(), 1)
    }
    found = findings(copy_with(HEALTHY, inspections=inspections), DESIRED)
    assert [finding.members for finding in found if finding.kind == "missed_change"] == missed


@pytest.mark.parametrize(("used", "expected"), [(50_000, []), (60_000, ["descriptors"])])
def test_leaked_connections_are_a_warning_before_etcd_has_no_descriptor_left(used: int, expected: list[str]) -> None:
    assert kinds(inspected(descriptors=(used, 65536))) == expected
