"""The check of the running cluster from within the program."""

import asyncio
from unittest.mock import patch

import pulumi
import pytest

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.bridge import probe
from etcd_cluster.components.bridge.operation_input import DesiredInput, LimitsInput, MemberInput
from etcd_cluster.components.cluster.preview import ClusterCheck
from etcd_cluster.observe import roster
from etcd_cluster.review.reasons import REPAIR
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.state.backups.reports import BackupAttempt, HostBackups
from etcd_cluster.state.desired import Desired, DesiredLimits
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.state.recorded import RolloutOutput
from tests.components import stacks
from tests.helpers.desired_states import desired
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import DOWN, changed, unreachable, with_settings


def look() -> probe.ProbeResult | None:
    with patch("pulumi.runtime.is_dry_run", return_value=True):
        return asyncio.run(probe.probe_hosts(desired(3), existing={"m1", "m2", "m3"}, recreated=()))


def as_input(wanted: Desired) -> DesiredInput:
    """The input that becomes this desired state."""
    members = [MemberInput(**member.model_dump()) for member in wanted.members]
    return DesiredInput(
        cluster=wanted.cluster,
        stack=wanted.stack,
        client_port=wanted.client_port,
        peer_port=wanted.peer_port,
        metrics_port=wanted.metrics_port,
        limits=LimitsInput(**wanted.limits.model_dump()),
        members=members,
    )


def test_a_failed_check_is_a_warning_and_the_preview_continues(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    async def fails(*_: object) -> Observation:
        raise ScriptError("m1", "health", 66, "no space left")

    monkeypatch.setattr(roster, "observe", fails)
    assert look() is None
    output = capsys.readouterr().err
    assert "was not checked: m1: the script 'health' failed (exit code 66): no space left" in output


def test_hosts_that_refuse_the_login_are_not_reported_as_a_missing_cluster(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    async def refuses(*_: object) -> Observation:
        refused = (Unreachable(name=f"m{n}", reason="the host rejects the SSH key", refused=True) for n in (1, 2, 3))
        return Observation(hosts=(), unreachable=tuple(refused))

    monkeypatch.setattr(roster, "observe", refuses)
    assert look() is None
    output = capsys.readouterr().err
    assert "c was not checked: m1, m2, m3: the host rejects the SSH key" in output
    assert "no cluster yet" not in output


def test_problems_of_backups_are_a_warning_and_change_no_plan(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    seen, wanted = confirmed()
    failed = BackupAttempt(time="2026-12-23T10:00:00Z", ended="failed", reason="the store does not answer")

    async def observed(*_: object) -> Observation:
        return changed(seen, "m2", backups=HostBackups(every=60, backup=failed))

    monkeypatch.setattr(roster, "observe", observed)
    monkeypatch.setattr(probe, "with_inspections", lambda seen, *_, **__: asyncio.sleep(0, seen))

    async def up(*, rolled_out: bool) -> str:
        check = ClusterCheck(as_input(wanted), {}, stacks.recorded_state(), probe=True)
        looked = await check.result()
        assert looked
        assert not differs(looked.observation, wanted)
        check.has_rolled_out = rolled_out
        check.finish_run(RolloutOutput())
        return capsys.readouterr().err

    warning = "the backups of c need attention:\n  - m2: the last backup failed"
    assert asyncio.run(up(rolled_out=False)).count(warning) == 1
    assert warning not in asyncio.run(up(rolled_out=True)), "a rollout prints the warnings itself"


def test_hosts_without_a_route_are_not_blamed_on_the_login(monkeypatch, capsys) -> None:
    async def no_route(*_: object) -> Observation:
        return Observation(hosts=(), unreachable=(Unreachable(name="m1", reason="Network is unreachable"),))

    monkeypatch.setattr(roster, "observe", no_route)
    assert look() is None
    output = capsys.readouterr().err
    assert "`ssh_address`" in output
    assert "log in" not in output


def differs(seen: Observation, wanted: Desired, *recreated: str) -> bool:
    return probe.is_repair_needed(probe.ProbeResult(desired=wanted, recreated=frozenset(recreated), observation=seen))


def test_up_runs_the_rollout_if_the_cluster_differs_from_the_configuration() -> None:
    seen, wanted = confirmed()
    assert not differs(seen, wanted)
    assert differs(changed(seen, "m2", **DOWN), wanted)
    assert differs(changed(seen, "m2", files="another"), wanted)
    assert not differs(changed(seen, "m2", **DOWN), wanted, "m2"), (
        "the machine of m2 is replaced, which changes the inputs"
    )


def test_members_that_wait_for_pause_after_do_not_start_the_rollout() -> None:
    seen, wanted = confirmed()
    paused = copy_with(with_settings(wanted, "other"), pause_after=1)
    assert differs(seen, paused)
    first = paused.target("m2").file_set
    tried = {"current": first.id, "running": first.id, "restart": first.restart, "last_good": first.id}
    assert not differs(changed(seen, "m2", **tried), paused)


def test_a_refusal_does_not_stop_the_preview_if_up_installs_lost_files_first(
    capsys: pytest.CaptureFixture[str],
) -> None:
    seen, wanted = confirmed()
    wanted = copy_with(wanted, known_cluster="c1")
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **DOWN, data=False, missing=("/opt/etcd/releases/1",))
    looked = probe.ProbeResult(desired=wanted, recreated=frozenset(), observation=seen)
    with pytest.raises(pulumi.RunError, match="refused"):
        probe.print_preview(looked, [])
    probe.print_preview(looked, [], ["m2"])
    printed = capsys.readouterr().err
    assert "Without the missing files, 'pulumi up' would be refused: " in printed
    assert printed.endswith("\nplan: install the missing files on m2\n      then check the cluster again\n")


def test_a_preview_ends_with_the_plan_in_one_step_a_line(capsys: pytest.CaptureFixture[str]) -> None:
    seen, wanted = confirmed()
    other = with_settings(wanted, "other")
    probe.print_preview(probe.ProbeResult(desired=other, recreated=frozenset(), observation=seen), [])
    assert capsys.readouterr().err.splitlines()[1:] == [
        f"plan: restart m2 (because of {REPAIR})",
        f"      then restart m3 (because of {REPAIR})",
        "      then move leadership from m1 to m2 (because of the next step on m1)",
        f"      then restart m1 (because of {REPAIR})",
        "      one member restarts at a time, and the cluster keeps its quorum (2 of 3)",
    ]


def test_an_unreachable_host_is_only_a_warning(capsys: pytest.CaptureFixture[str]) -> None:
    seen, wanted = confirmed()
    assert not differs(unreachable(seen, "m3"), wanted)
    assert "these hosts are unreachable, and were skipped: m3: no route to host" in capsys.readouterr().err


def test_a_stopped_member_is_started_even_if_another_host_is_unreachable() -> None:
    seen, wanted = confirmed()
    assert differs(unreachable(changed(seen, "m2", **DOWN), "m3"), wanted)


def test_a_host_that_hangs_is_an_issue_of_the_other_stack(monkeypatch: pytest.MonkeyPatch) -> None:
    seen, wanted = confirmed()

    async def hangs(*_: object) -> Observation:
        await asyncio.sleep(0.1)  # until the limit of this host
        return unreachable(seen, "m2")

    monkeypatch.setattr(roster, "observe", hangs)
    monkeypatch.setattr(probe, "SECONDS", 0.01)
    monkeypatch.setattr(probe.export, "read_desired", lambda *_: wanted)
    [issue], unread = asyncio.run(probe.issues_of_stack("staging", "c"))
    assert issue.startswith("m2: ")
    assert not unread


def test_a_higher_limit_gives_etcdctl_and_the_script_more_time_in_a_preview(monkeypatch) -> None:
    seen, wanted = confirmed()
    waits = []

    async def run(_, name, script, seconds):
        waits.append((int(script.values["SECONDS_EACH"]), seconds))
        raise ScriptError(name, script.name, 1, "")

    monkeypatch.setattr(Connections, "run", run)
    asyncio.run(probe.observe_now(copy_with(wanted, limits=copy_with(wanted.limits, observe=90))))
    assert waits == [(15, 90)] * len(seen.hosts)


@pytest.mark.parametrize("slow", [{"m2"}, {"m1", "m2", "m3"}])
def test_a_slow_host_discards_no_other_answer_and_is_left_to_the_rollout(monkeypatch, capsys, slow) -> None:
    seen, _ = confirmed()

    async def run(_, name, *__):
        if name in slow:
            await asyncio.Event().wait()
        return ""

    monkeypatch.setattr(Connections, "run", run)
    monkeypatch.setattr("etcd_cluster.observe.cluster.parse_host", lambda member, _: seen[member.name])
    monkeypatch.setattr(probe, "SECONDS", 0.01)
    looked = look()
    assert looked
    assert looked.observation.reached.keys() == seen.reached.keys() - slow
    assert probe.is_repair_needed(looked)
    probe.print_preview(looked, [])
    printed = capsys.readouterr().err
    assert f"{', '.join(sorted(slow))}: it has not answered within 0.01 s" in printed
    assert "not checked" not in printed


@pytest.mark.parametrize(("limit", "seconds"), [(5, 0.01), (20, 0.01), (120, 0.06)])
def test_a_higher_limit_gives_slow_hosts_more_time_in_a_preview(monkeypatch, limit: float, seconds: float) -> None:
    async def hangs(*_):
        await asyncio.Event().wait()

    monkeypatch.setattr(Connections, "run", hangs)
    monkeypatch.setattr(probe, "SECONDS", 0.01)
    wanted = copy_with(desired(1), limits=DesiredLimits(observe=limit))
    looked = asyncio.run(probe.probe_hosts(wanted, existing={"m1"}, recreated=()))
    assert looked
    assert looked.observation.why_unreachable == {"m1": f"it has not answered within {seconds} s"}
