"""Which runs of a stack wait for the stack that it follows. In these tests, both have the same outputs."""

import asyncio
import json
from contextlib import nullcontext
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pulumi
import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.bridge import probe
from etcd_cluster.components.cluster import promotion
from etcd_cluster.config.parse import parse
from etcd_cluster.environments import gate
from etcd_cluster.environments.history import timestamp
from etcd_cluster.environments.values import comparable_values
from etcd_cluster.stack import export
from tests.components import stacks
from tests.components.stacks import RELEASE, existing, recorded_state
from tests.config.fixtures import FakeFiles, base
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed
from tests.helpers.program import Program, run
from tests.stack import two_clusters

pytestmark = pytest.mark.slow

CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1"), "promotion": {"from": "staging"}}
CHANGED = CONFIG | {"release": RELEASE | {"version": "3.6.17"}}
ROLLOUT = "urn:pulumi:test::etcd-cluster::etcd:cluster:Cluster$command:local:Command::c-rollout"
HISTORY = {"release": {"2026-12-01T08:00:00Z": "3.6.16-7c2a1f8e"}}


@pytest.fixture(autouse=True)
def without_pulumi(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: object, **__: object) -> None:
        raise OperationError("pulumi is not on PATH")

    monkeypatch.setattr(export, "export_stack", fail)


def last(outputs: dict[str, Any], config: dict[str, Any] = CHANGED) -> Program:
    """The program after a run with these outputs."""
    return run(config, {"pulumi:pulumi:readStackOutputs": {"outputs": outputs}})


@pytest.mark.parametrize("outputs", [{"cluster_id": "c1"}, {}], ids=["exported", "a program without export()"])
def test_a_new_release_waits(outputs: dict[str, Any]) -> None:
    with pytest.raises(
        AssertionError,
        match=r"release: 3\.6\.16 -> 3\.6\.17\n.* staging runs 3\.6\.16, and has never run the new value",
    ):
        last(outputs | {"healthy_since": HISTORY})


@pytest.mark.parametrize(
    "outputs",
    [{}, {"cluster_id": "c1"}],
    ids=["a new cluster", "a cluster that an earlier version of this program changed last"],
)
def test_a_run_without_a_record_does_not_wait(outputs: dict[str, Any]) -> None:
    assert last(outputs)["c-rollout"]


def test_a_restored_cluster_does_not_wait_until_it_is_accepted() -> None:
    outputs = {"cluster_id": "c1", "healthy_since": HISTORY}
    assert last(outputs, CHANGED | {"restored_cluster": "c2"})["c-rollout"]
    with pytest.raises(AssertionError, match="has to wait for staging"):
        last(outputs, CHANGED | {"restored_cluster": "c1"})


@pytest.mark.parametrize(("written", "waits"), [("c1", True), ("c3", False)], ids=["left over", "new"])
def test_after_the_next_restore_only_a_new_restored_cluster_does_not_wait(written: str, waits: bool) -> None:
    rollout = {"type": "command:local:Command", "outputs": {"stdin": json.dumps({"restored_cluster": "c1"})}}
    recorded = {
        "pulumi:pulumi:readStackOutputs": {"outputs": {"cluster_id": "c2", "healthy_since": HISTORY}},
        "pulumi:pulumi:readStackResourceOutputs": {"outputs": {ROLLOUT: rollout}},
    }
    with pytest.raises(AssertionError, match="has to wait for staging") if waits else nullcontext():
        run(CHANGED | {"restored_cluster": written}, recorded)


def test_the_state_shows_a_setting_that_the_second_release_did_not_record(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))  # without pulumi, the engine gives the program its state
    fast = CONFIG | {"profile": "kubernetes"}
    slow = fast | {"settings": {"watch_progress_notify_interval": "10m"}}
    runs = {"release": comparable_values(parse(fast))["release"], "profile": "kubernetes"}
    history = {key: {"2026-12-01T08:00:00Z": value} for key, value in runs.items()}
    for running, other in [(fast, slow), (slow, fast)]:
        create = f"bash -s -- '==> etcd.yml 0644\n{run(running)['c-m1-files'].inputs['etcd.yml']}'"
        install = {"type": "command:remote:Command", "outputs": {"create": create}}
        recorded = {
            "pulumi:pulumi:readStackOutputs": {"outputs": {"cluster_id": "c1", "healthy_since": history}},
            "pulumi:pulumi:readStackResourceOutputs": {"outputs": {"urn::c-m1-install": install}},
        }
        assert run(running, recorded)["c-rollout"]
        with pytest.raises(AssertionError, match="has to wait for staging"):
            run(other, recorded)


@pytest.mark.parametrize("word", ["no", "False"])
def test_an_override_that_is_switched_off_allows_nothing(word: str) -> None:
    switched_off = CHANGED | {"promotion": {"from": "staging", "override": word}}
    with pytest.raises(AssertionError, match=r"write the reason into promotion\.override"):
        last({"cluster_id": "c1", "healthy_since": HISTORY}, switched_off)


@pytest.mark.parametrize(
    ("source", "reason"),
    [
        ("test", "forms a cycle, in which no stack can change first: test waits for test"),
        ("none.json", r"none\.json cannot be read: No such file or directory"),
    ],
)
def test_a_stack_that_cannot_be_followed_is_refused(source: str, reason: str) -> None:
    with pytest.raises(AssertionError, match=reason):
        last({"cluster_id": "c1", "healthy_since": HISTORY}, CHANGED | {"promotion": {"from": source}})


@pytest.mark.parametrize("source", ["test", "none.json"])
def test_a_stack_that_cannot_be_followed_holds_up_only_changes(source: str) -> None:
    release = comparable_values(parse(base() | {"release": RELEASE}, files=FakeFiles()))["release"]
    outputs = {"cluster_id": "c1", "healthy_since": {"release": {"2026-12-01T08:00:00Z": release}}}
    assert last(outputs, CONFIG | {"promotion": {"from": source}})["c-rollout"]


def test_a_change_that_the_other_stack_has_run_passes_with_its_outputs_in_a_file(tmp_path: Path) -> None:
    file = tmp_path / "staging.json"
    config = CHANGED | {"promotion": {"from": str(file)}}
    new = comparable_values(parse(base() | {"release": CHANGED["release"]}, files=FakeFiles()))
    file.write_text(
        json.dumps({"healthy_since": {"release": {timestamp(datetime.now(UTC) - timedelta(days=2)): new["release"]}}}),
        "utf-16",
    )
    assert last({"cluster_id": "c1", "healthy_since": HISTORY}, config)["c-rollout"]


@pytest.mark.parametrize(
    ("rollout", "number"),
    [({}, 2), ({"waiting": ["m2"]}, 1), ({"applied": False}, 1), ({"left_out": ["m3"]}, 1)],
    ids=["done", "paused", "left out by --target", "a host is off"],
)
def test_a_value_counts_only_after_a_complete_rollout(rollout: dict[str, Any], number: int) -> None:
    exported = recorded({"healthy_since": HISTORY}, rollout)
    assert len(exported["healthy_since"]["release"]) == number


@pytest.mark.parametrize(
    "outputs",
    [{}, {"healthy_since": HISTORY}, {"healthy_since": HISTORY, "promotion_overrides": {"2026-12-02T08:00:00Z": "x"}}],
    ids=["a new cluster", "a change", "a later change"],
)
def test_a_reason_is_recorded_once_with_the_first_change(outputs: dict[str, Any]) -> None:
    exported = recorded(outputs, promotion={"from": "staging", "override": "x"})
    assert list(exported["promotion_overrides"].values()) == ["x"]


@pytest.mark.parametrize("rollout", [{"waiting": ["m2"]}, {"left_out": ["m3"]}], ids=["paused", "a host is off"])
def test_a_value_stops_counting_as_soon_as_a_rollout_takes_it_back(rollout: dict[str, Any]) -> None:
    previous = comparable_values(parse(base(), files=FakeFiles()))["release"]
    releases = {"2026-11-01T08:00:00Z": previous, "2026-12-01T08:00:00Z": "3.6.99-ab"}
    history = recorded({"healthy_since": {"release": releases}}, rollout)["healthy_since"]
    change = gate.Change("release", previous, "3.6.99-ab")
    now = datetime.now(UTC)
    assert "has begun to return from this value" in gate.reason_to_wait(change, "staging", history, timedelta(0), now)
    assert list(history) == ["release"], "a new value waits for the end of the rollout"


def test_a_paused_second_attempt_does_not_start_the_waiting_period() -> None:
    tried = comparable_values(parse(base(), files=FakeFiles()))["release"]
    releases = {f"2026-11-0{day}T08:00:00Z": value for day, value in enumerate(["3.6.1-ab", tried, "3.6.1-ab"], 1)}
    assert recorded({"healthy_since": {"release": releases}}, {"waiting": ["m2"]})["healthy_since"] == {
        "release": releases
    }


@pytest.mark.parametrize(("running", "waits"), [("3.6.99", True), ("3.6.1", False)])
def test_a_return_to_an_earlier_release_that_has_failed_is_a_reason_to_wait(monkeypatch, running, waits) -> None:
    seen, wanted = confirmed()
    seen = changed(seen, "m2", status=copy_with(seen["m2"].status, version=running))
    monkeypatch.setattr(probe, "_observe_stack", lambda *_: asyncio.sleep(0, (wanted, seen)))
    issues, _ = asyncio.run(probe.issues_of_stack("staging", "c"))
    assert any("staging has not finished its return" in issue for issue in issues) == waits


def recorded(last: dict[str, Any], rollout: dict[str, Any] | None = None, **change: Any) -> dict[str, Any]:
    """The outputs after a rollout with this result."""
    own = recorded_state(last=last)

    async def run() -> dict[str, Any]:
        known = {"cluster_id": "c1", "waiting": [], "left_out": [], "applied": True} | (rollout or {})
        cluster = SimpleNamespace(**{name: pulumi.Output.from_input(value) for name, value in known.items()})
        promotion.record_history(parse(base() | change, files=FakeFiles()), own, cluster)
        return {name: await output.future() for name, output in own.outputs.items()}

    return asyncio.run(run())


def test_a_cluster_follows_the_one_of_its_name_and_not_the_outputs_of_that_stack(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    of_stack = {"healthy_since": {"release": {}}}
    staging = two_clusters.stack(
        two_clusters.released(two_clusters.wanted("main", by_name=False)),
        two_clusters.component(two_clusters.wanted("events"), healthy_since=HISTORY),
        **of_stack,
    )
    monkeypatch.setattr(promotion, "own_name", lambda: "organization/p/production")
    monkeypatch.setattr(promotion, "last_outputs", lambda _: of_stack)
    events = stacks.recorded_state(cluster="events", is_stack_cluster=False)
    with pytest.raises(OperationError, match="not on PATH"):
        promotion._source_cluster("staging", events, has_changes=True)
    monkeypatch.setattr(export, "export_stack", lambda _, *, secrets: {} if secrets else staging)
    assert promotion._source_cluster("staging", events, has_changes=True).last_run.healthy_since == HISTORY
