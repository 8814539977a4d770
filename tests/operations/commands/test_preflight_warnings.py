"""Warnings of the preflight are reported once, for all hosts together."""

import json

import pytest

from etcd_cluster.operations.commands import preflight
from etcd_cluster.operations.commands.shared.arguments import Arguments
from etcd_cluster.operations.stack.cache import SharedResult

SLOW = {"check": "fdatasync", "level": "warning", "found": "p99 is 68 ms", "way_out": "use a faster disk"}
FAST = {"check": "fdatasync", "level": "ok", "found": "p99 is 1 ms", "way_out": ""}
FINDINGS = json.dumps([{"host": "m1"} | SLOW, {"host": "m2"} | SLOW, {"host": "m3"} | FAST])


def asked(member: str) -> Arguments:
    return Arguments(command="preflight", member=member, stack=None, json=False, lines=0, again=False, machine="")


@pytest.fixture
def reported(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    warnings: list[str] = []
    monkeypatch.setattr(preflight, "warn", warnings.append)
    monkeypatch.setattr(preflight, "read_input", lambda asked, _: (asked, None))
    return warnings


def test_members_that_share_one_look_report_all_warnings_once(monkeypatch, reported) -> None:
    monkeypatch.setattr(
        preflight,
        "results_without_waiting",
        lambda *_, **__: {name: SharedResult("", FINDINGS) for name in ("m1", "m2", "m3")},
    )
    preflight.found(asked("m1"), "")
    assert [warning.splitlines() for warning in reported] == [
        [
            "these findings of the preflight do not stop the run:",
            "m1, m2: p99 is 68 ms. What to do: use a faster disk",
        ]
    ]


def test_a_member_that_waited_for_its_host_reports_only_the_warnings_of_this_host(monkeypatch, reported) -> None:
    monkeypatch.setattr(preflight, "run_preflight", lambda *_, **__: FINDINGS)
    preflight.answer(asked("m2"), None)
    preflight.answer(asked("m3"), None)
    assert [warning.splitlines()[1:] for warning in reported] == [["m2: p99 is 68 ms. What to do: use a faster disk"]]
