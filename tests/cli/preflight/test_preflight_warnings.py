"""Warnings of the preflight are reported once, for all hosts together."""

from functools import partial

import pytest

from etcd_cluster.cli.preflight import checks
from etcd_cluster.preflight.finding import Finding
from etcd_cluster.stack import run_notes
from etcd_cluster.stack.cache import SharedResult
from etcd_cluster.stack.pulumi_run import PulumiRun
from etcd_cluster.state.desired import Desired

SLOW = {"check": "fdatasync", "level": "warning", "found": "p99 is 68 ms", "fix": "use a faster disk"}
FAST = {"check": "fdatasync", "level": "ok", "found": "p99 is 1 ms", "fix": ""}
DESIRED = Desired(cluster="c", stack="o/p/s", members=())
FINDINGS = (Finding(host="m1", **SLOW), Finding(host="m2", **SLOW), Finding(host="m3", **FAST))


@pytest.fixture
def reported(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    warnings: list[str] = []
    monkeypatch.setattr(checks, "warn", warnings.append)
    return warnings


def test_members_that_share_one_look_report_all_warnings_once(monkeypatch, reported) -> None:
    monkeypatch.setattr(
        checks,
        "results_without_waiting",
        lambda *_, **__: (FINDINGS, {name: SharedResult("", "[]") for name in ("m1", "m2", "m3")}),
    )
    checks.check_without_waiting(DESIRED, "m1", again=False)
    assert reported == ["preflight of m1, m2: p99 is 68 ms.\nUse a faster disk."]


def test_a_member_that_waited_for_its_host_reports_only_the_warnings_of_this_host(monkeypatch, reported) -> None:
    monkeypatch.setattr(checks, "run_preflight", lambda *_, **__: FINDINGS)
    checks.check_after_boot(DESIRED, "m2", again=False)
    checks.check_after_boot(DESIRED, "m3", again=False)
    assert reported == ["preflight of m2: p99 is 68 ms.\nUse a faster disk."]


def test_a_host_that_one_run_checks_twice_is_reported_once_and_again_by_the_next_run(
    monkeypatch, reported, tmp_path
) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    (tmp_path / "etcd-cluster/locks").mkdir(parents=True)
    monkeypatch.setattr(checks, "run_preflight", lambda *_, **__: FINDINGS)
    for identity, count in (("1", 1), ("1", 1), ("2", 2)):
        monkeypatch.setattr(run_notes, "current_run", partial(PulumiRun, identity=identity))
        checks.check_after_boot(DESIRED, "m2", again=False)
        assert len(reported) == count


def test_hosts_share_the_advice_even_if_their_numbers_differ_and_they_boot_at_different_times(
    monkeypatch, reported, tmp_path
) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    findings = [Finding(host=f"m{n}", **SLOW | {"found": f"p99 is {n}0 ms"}) for n in (1, 2, 3)]
    passed = {name: SharedResult("", "[]") for name in ("m1", "m2")}
    monkeypatch.setattr(checks, "results_without_waiting", lambda *_, **__: (findings, passed))
    monkeypatch.setattr(checks, "run_preflight", lambda *_, **__: findings)
    monkeypatch.setattr(run_notes, "current_run", partial(PulumiRun, identity="1"))
    checks.check_without_waiting(DESIRED, "m1", again=False)
    checks.check_after_boot(DESIRED, "m3", again=False)
    assert reported == [
        "preflight of m1: p99 is 10 ms.\nm2: p99 is 20 ms.\nUse a faster disk.",
        "preflight of m3: p99 is 30 ms.",
    ]
