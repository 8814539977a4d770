"""An unhealthy member is reported with a cause or with evidence, and no run waits for a member that is stuck."""

import asyncio
import json
from itertools import product

import pytest

from etcd_cluster.advice.errors import NotHealthyError
from etcd_cluster.cli.status.table import status_table
from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.bridge.probe import ProbeResult, review_run
from etcd_cluster.observe import wait
from etcd_cluster.observe.parse import shorten_journal_line
from etcd_cluster.plan.findings.findings import findings
from etcd_cluster.plan.planner import plan, plan_early_joins
from etcd_cluster.plan.preview.preview import preview
from etcd_cluster.plan.questions import can_repairs_bring_quorum
from etcd_cluster.plan.repetition import repeated_step_error
from etcd_cluster.plan.steps import Refusal, RepairOwner, Start, WaitHealthy
from etcd_cluster.review.changes import Changes
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.inspection import Inspection
from etcd_cluster.state.journal import evidence
from etcd_cluster.state.observed import Observation, Unit
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.desired_states import desired
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import BARE, changed, with_settings
from tests.helpers.symptoms import CRASHES, MISMATCH
from tests.helpers.world import world
from tests.state.failed_starts import JOURNALS

HEALTHY, DESIRED = confirmed()
STARTING = "Starting etcd.service - etcd..."
CAUSE, EXIT = "error: something new", "etcd.service: Main process exited, code=exited, status=1/FAILURE"
FAILED_START = [
    STARTING,
    "info: starting an etcd server",
    CAUSE,
    "fatal: discovery failed",
    EXIT,
    "etcd.service: Failed with result 'exit-code'.",
    "Failed to start etcd.service - etcd.",
]
RESTART = ["etcd.service: Scheduled restart job, restart counter is at 2.", "Stopped etcd.service - etcd."]
RUNNING = Unit(load="loaded", active="active", sub="running")
WAITING = Unit(load="loaded", active="activating", sub="start")
STOPPED = Unit(load="loaded")
SILENT = {"status": None, "entries": None}
SYMPTOMS = {
    "crashes": SILENT | {"unit": CRASHES, "journal": "\n".join(FAILED_START)},
    "is stopped": SILENT | {"unit": STOPPED, "journal": CAUSE},
    "does not finish its start": SILENT | {"unit": WAITING, "journal": CAUSE},
    "does not answer": SILENT | {"unit": RUNNING, "journal": CAUSE},
    "has no quorum": {"entries": None, "journal": CAUSE},
}
KEY = "/opt/etcd/ssl/server.key"
URL = "https://192.0.2.9:2380"


def lines_of(journal: list[str], unit: Unit = CRASHES) -> tuple[str, ...]:
    return evidence(copy_with(HEALTHY["m2"], unit=unit, journal="\n".join(journal)))


def preview_text(seen: Observation) -> str:
    return review_run(ProbeResult(desired=DESIRED, recreated=frozenset(), observation=seen), (), (), Changes()).text


def failed_wait(seen: Observation, monkeypatch: pytest.MonkeyPatch, **facts: object) -> str:
    async def observe(*_: object) -> Observation:
        return seen

    async def inspect_hosts(names: list[str], *_: object, **__: object) -> dict[str, Inspection]:
        return dict.fromkeys(names, Inspection(**facts))

    monkeypatch.setattr(wait, "observe", observe)
    monkeypatch.setattr(wait, "inspect_hosts", inspect_hosts)
    patient = copy_with(DESIRED, limits=copy_with(DESIRED.limits, step=60))
    with pytest.raises(NotHealthyError) as failed:
        asyncio.run(wait.wait_healthy(patient, world(3), "step"))
    return str(failed.value)


@pytest.mark.parametrize("symptom", SYMPTOMS)
def test_status_the_preview_and_up_show_the_evidence_once(symptom: str, monkeypatch: pytest.MonkeyPatch) -> None:
    seen = changed(HEALTHY, "m2", **SYMPTOMS[symptom])
    status = build_status(seen, DESIRED)
    assert CAUSE in json.loads(status.model_dump_json())["members"][1]["evidence"]
    for text in (status_table(status), preview_text(seen), failed_wait(seen, monkeypatch)):
        assert text.count(CAUSE) == 1, text


def test_a_refusal_has_the_evidence_and_nothing_repeats_it() -> None:
    wanted = with_settings(DESIRED, "other")
    configured = wanted.target("m2").file_set.id  # with other files, the plan would be to switch them
    seen = changed(changed(HEALTHY, "m2", **SYMPTOMS["crashes"]), "m1", **SILENT, unit=WAITING)
    seen = changed(seen, "m2", current=configured, running=configured, last_good=configured)
    status = build_status(changed(seen, "m3", **SILENT, unit=WAITING), wanted)
    assert CAUSE in status.preview.refusal
    assert status_table(status).count(CAUSE) == 1


def test_a_known_cause_has_only_the_line_that_proves_it() -> None:
    full = changed(HEALTHY, "m2", **SILENT, unit=CRASHES, journal=f"{CAUSE}\nfatal: no space left on device")
    assert [issue.evidence for issue in health_issues(full, DESIRED)] == [("fatal: no space left on device",)]


def test_the_evidence_is_the_same_at_every_moment_of_a_crash_loop() -> None:
    journal = 2 * [*FAILED_START, *RESTART]
    expected = (CAUSE, "fatal: discovery failed", EXIT)
    assert lines_of([*journal, *FAILED_START]) == expected
    for end in range(len(FAILED_START)):
        assert set(lines_of([*journal, *FAILED_START[:end]], copy_with(WAITING, restarts=2))) == set(expected)


def test_at_most_five_distinct_lines_are_shown_and_no_warning_displaces_an_error() -> None:
    warnings = [f"warn: {word} from port {port}" for word in "abcdef" for port in (50001, 50002)]
    assert lines_of([CAUSE, *warnings], RUNNING) == (CAUSE, *(f"warn: {word} from port 50002" for word in "cdef"))


def test_the_errors_before_a_manual_or_successful_start_are_no_evidence() -> None:
    recovered = [*FAILED_START, STARTING, "Started etcd.service - etcd.", "warn: no peer"]
    assert lines_of(recovered, copy_with(RUNNING, restarts=1)) == ("warn: no peer",)
    assert lines_of([*FAILED_START, STARTING, "warn: no peer"], WAITING) == ("warn: no peer",)


@pytest.mark.parametrize("minor", ["3.5", "3.6", "3.7"])
def test_the_evidence_of_real_journals_has_no_routine_lines(minor: str) -> None:
    journals = json.loads((JOURNALS / f"{minor}.json").read_text())
    assert journals
    for recorded in journals.values():
        lines = lines_of(recorded["journal"], Unit(**recorded["unit"]))
        assert 0 < len(lines) <= 5
        assert not [line for line in lines if line.startswith(("Start", "Stop", "Failed to start"))]


def test_no_control_character_of_a_journal_reaches_the_terminal() -> None:
    lines = ["\x1b[2Jplain", json.dumps({"level": "warn", "msg": "a\x1b[2J\nb", "error": "\x9b"})]
    seen = changed(HEALTHY, "m2", entries=None, journal="\n".join(map(shorten_journal_line, lines)))
    for text in (status_table(build_status(seen, DESIRED)), preview_text(seen)):
        assert "a\\u001b[2J b" in text
        assert text.replace("\n", "").isprintable()


def test_the_errors_of_a_running_etcd_prove_no_damage() -> None:
    seen = changed(HEALTHY, "m2", **SILENT, unit=copy_with(RUNNING, restarts=1), journal=MISMATCH)
    [issue] = health_issues(seen, DESIRED)
    assert (issue.evidence, issue.final) == ((MISMATCH,), False)


@pytest.mark.parametrize("symptom", ["crashes", "is stopped", "does not finish its start", "does not answer"])
@pytest.mark.parametrize(
    ("facts", "message"),
    [
        ({"unreadable": (KEY,)}, f"cannot open {KEY}"),
        ({"changed": ("/opt/etcd/x",)}, "changed on"),
        ({"passing_mount": "/srv"}, "the next boot does not mount"),
    ],
)
def test_the_checks_of_a_host_report_once_if_its_member_does_not_answer(
    symptom: str, facts: dict, message: str
) -> None:
    seen = copy_with(changed(HEALTHY, "m2", **SYMPTOMS[symptom]), inspections={"m2": Inspection(**facts)})
    texts = [str(one) for one in (*health_issues(seen, DESIRED), *findings(seen, DESIRED))]
    assert sum(message in text for text in texts) == 1, texts


def test_running_members_get_their_files_back_without_a_restart_even_if_a_change_waits() -> None:
    seen = HEALTHY
    for name in DESIRED.names:
        seen = changed(seen, name, **SILENT, unit=RUNNING, has_wrong_owner=True, wrong_owner_of="/opt/etcd/current/ssl")
    assert "does not answer clients, because the user etcd does not own" in health_issues(seen, DESIRED)[0].message
    assert status_table(build_status(seen, DESIRED)).count("pulumi up") == 1
    assert plan(seen, with_settings(DESIRED, "other")) == (RepairOwner(members=DESIRED.names),)


@pytest.mark.parametrize(
    ("fields", "facts", "is_stuck"),
    [
        (SYMPTOMS["is stopped"], {}, True),
        (SYMPTOMS["does not answer"], {"unreadable": (KEY,)}, True),
        (SYMPTOMS["is stopped"] | {"identity": None}, {}, False),
        (SYMPTOMS["does not answer"], {}, False),
        (SYMPTOMS["does not answer"], {"changed": ("/opt/etcd/x",)}, False),
        (SYMPTOMS["does not answer"] | {"defragmenting": True}, {}, False),
        (SYMPTOMS["does not finish its start"], {}, False),
        (SILENT | {"unit": copy_with(STOPPED, has_job=True)}, {}, False),
        ({"entries": None, "unstarted_voters": (URL,), "peers": ("m2",)}, {}, True),
        ({"entries": None, "unstarted_voters": (URL,), "peers": ("m1", "m2", "m3")}, {}, False),
    ],
)
def test_a_run_waits_only_if_the_cause_can_go_away(fields, facts, is_stuck, monkeypatch) -> None:
    text = failed_wait(changed(HEALTHY, "m2", **fields), monkeypatch, **facts)
    assert ("m2 cannot become healthy without a repair" if is_stuck else "within limits.step") in text


def test_a_start_that_waits_for_other_units_is_not_repeated() -> None:
    seen = changed(HEALTHY, "m2", **SILENT, unit=copy_with(STOPPED, has_job=True))
    assert [type(step) for step in plan(seen, DESIRED)] == [WaitHealthy]
    assert "systemctl list-jobs" in health_issues(seen, DESIRED)[0].message


def test_a_start_without_effect_is_tried_twice() -> None:
    start = Start(members=("m2",))
    assert repeated_step_error(start, [start]) == ""
    assert repeated_step_error(start, [start, Start(members=("m1",))]) == ""
    assert "etcd did not start" in repeated_step_error(start, [start, start])


def test_a_restore_is_never_the_first_advice_while_repairs_can_bring_quorum() -> None:
    states = [
        *(SYMPTOMS[name] for name in ("crashes", "does not finish its start", "does not answer", "has no quorum")),
        SILENT | {"unit": CRASHES, "journal": MISMATCH},
        SILENT | {"unit": STOPPED, "read_only": "/opt/etcd"},
        SILENT | {"unit": STOPPED, "data": False},
        BARE,
    ]
    refusals = 0
    for symptoms, wanted in product(product(states, repeat=3), (DESIRED, with_settings(DESIRED, "other"))):
        hosts = [copy_with(host, **fields) for host, fields in zip(HEALTHY.hosts, symptoms, strict=True)]
        seen = Observation(hosts=tuple(hosts))
        for planned in (plan(seen, wanted), plan_early_joins(seen, wanted, "m3")):
            if isinstance(planned, Refusal) and can_repairs_bring_quorum(seen, wanted):
                refusals += 1
                assert not planned.fix[0].loses_data, planned.message
                assert not planned.fix[0].when, planned.message
    assert refusals > 100


def test_a_voter_that_never_started_is_named_with_a_fix_that_loses_nothing() -> None:
    seen = Observation(hosts=(copy_with(HEALTHY["m1"], entries=None, unstarted_voters=(URL,), peers=("m1",)),))
    with_empty_host = Observation(hosts=(*seen.hosts, copy_with(HEALTHY["m2"], **BARE)))
    for refusal in (
        plan(seen, desired(1)),
        plan(with_empty_host, desired(2)),
        plan_early_joins(with_empty_host, desired(2), "m2"),
    ):
        assert f"a voter was added at {URL}, but never started" in refusal.problem
        assert [(option.actions[0].arguments, option.loses_data) for option in refusal.fix] == [
            (("restore", "--from", "m1"), False)
        ]
    assert status_table(build_status(seen, desired(1))).count("never started") == 1


def test_a_voter_that_never_started_needs_no_restore_if_the_others_are_enough() -> None:
    seen = changed(HEALTHY, "m3", **SILENT, unit=STOPPED)
    for name in ("m1", "m2"):
        seen = changed(seen, name, entries=None, unstarted_voters=(URL,))
    assert str(plan(seen, DESIRED)[0]) == "start m3 (not running)"
    assert URL in health_issues(seen, DESIRED)[0].message


def test_the_unit_that_holds_back_the_start_is_named() -> None:
    unit = copy_with(STOPPED, has_job=True, busy_units=("wait-for-vpn.service",))
    seen = changed(HEALTHY, "m2", **SILENT, unit=unit)
    assert "systemd is busy with wait-for-vpn.service" in health_issues(seen, DESIRED)[0].message
    assert "systemctl status -- wait-for-vpn.service" in preview(seen, DESIRED).advice
