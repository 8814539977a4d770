"""`compare` and `promote` for stacks with several clusters, and for clusters that a program describes."""

import json
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.stack import export
from tests.cli.calls import answer_of
from tests.stack.two_clusters import component, released, stack, wanted

FILE = "config:\n  etcd-cluster:name: events\n  etcd-cluster:release: {version: 3.6.1}\n"


def history(version: str, **settings: str) -> dict[str, dict[str, str]]:
    runs = {"release": f"{version}-aaaaaaaa"} | {f"settings.{key}": value for key, value in settings.items()}
    return {key: {"2026-12-01T08:00:00Z": value} for key, value in runs.items()}


def running(name: str, version: str, **settings: str) -> list[dict[str, Any]]:
    return component(wanted(name), healthy_since=history(version, **settings))


@pytest.fixture
def stacks(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> dict[str, Any]:
    """The exports by the names of their stacks. None of them can be read with its secrets."""
    exports = {"production": stack(running("main", "3.6.1"), running("events", "3.6.2", quota="4 GiB"))}

    def without_passphrase(name: str, *, secrets: bool = True) -> dict[str, Any]:
        assert not secrets
        return exports[name]

    monkeypatch.setattr(export, "export_stack", without_passphrase)
    monkeypatch.chdir(tmp_path)
    Path("Pulumi.yaml").write_text("name: p\n")
    Path("Pulumi.production.yaml").write_text(FILE)
    return exports


def releases(other: str, cluster: str = "events") -> list[str]:
    answer = answer_of("compare", "--stack", "production", "--cluster", cluster, "--with", other, "--json")
    return [release.partition("-")[0] for release in json.loads(answer.text)["release"].values()]


def test_a_cluster_is_compared_with_that_of_its_name(stacks: dict[str, Any]) -> None:
    stacks["staging"] = stack(running("a", "3.6.7"), running("events", "3.6.8"), healthy_since=history("3.6.9"))
    assert releases("staging") == ["3.6.2", "3.6.8"]


def test_authentication_is_compared_if_both_stacks_have_recorded_it(stacks: dict[str, Any]) -> None:
    def compared(features: dict[str, str] | None) -> tuple[int, object]:
        for name, own in {"production": {"authentication": "true"}, "staging": features}.items():
            stacks[name] = stack(component(wanted("events"), healthy_since=history("3.6.2"), features=own))
        answer = answer_of("compare", "--stack", "production", "--with", "staging", "--json")
        return answer.code, json.loads(answer.text)

    assert compared({"authentication": "false"}) == (4, {"authentication": {"production": "true", "staging": "false"}})
    assert compared({"authentication": "true"}) == compared(None) == (0, {})


def test_else_it_is_compared_with_the_only_one(stacks: dict[str, Any]) -> None:
    stacks["staging"] = stack(released(wanted("other", by_name=False)), healthy_since=history("3.6.9"))
    assert releases("staging") == ["3.6.2", "3.6.9"]


def test_two_stack_clusters_stay_a_pair_beside_other_clusters(stacks: dict[str, Any]) -> None:
    for name, version in (("production", "3.6.1"), ("staging", "3.6.9")):
        own = released(wanted(name, by_name=False))
        stacks[name] = stack(own, running("events", "3.6.5"), healthy_since=history(version))
    assert releases("staging", "production") == ["3.6.1", "3.6.9"]


def test_the_other_cluster_is_not_guessed(stacks: dict[str, Any]) -> None:
    stacks["staging"] = stack(running("a", "3.6.7"), running("b", "3.6.8"))
    with pytest.raises(OperationError, match="staging has no cluster events, but several others: a, b"):
        releases("staging")


@pytest.mark.usefixtures("stacks")
def test_a_file_of_outputs_has_a_history_for_each_name() -> None:
    outputs = {"healthy_since_main": history("3.6.7"), "healthy_since_events": history("3.6.8")}
    Path("staging.json").write_text(json.dumps(outputs))
    assert releases("staging.json") == ["3.6.2", "3.6.8"]
    Path("staging.json").write_text("{}")
    with pytest.raises(OperationError, match="export the attribute healthy_since"):
        releases("staging.json")


@pytest.mark.parametrize("is_stack_cluster", [False, True])
def test_promote_prints_the_arguments_to_change_and_edits_no_file(
    stacks: dict[str, Any], is_stack_cluster: bool
) -> None:
    if is_stack_cluster:
        runs = history("3.6.2", quota="4 GiB")
        stacks["production"] = stack(
            component(wanted("events", by_name=False), healthy_since=runs, from_arguments=True)
        )
    stacks["staging"] = stack(running("events", "3.6.8", metrics="extensive"))
    with pytest.raises(RefusalError, match="the keys of events are arguments in the program") as refused:
        answer_of("promote", "--from", "staging", "--to", "production", "--cluster", "events")
    for advice in (
        "`release.version` to 3.6.8",
        "`settings.metrics` to extensive",
        "remove the argument `settings.quota`",
    ):
        assert advice in str(refused.value)
    assert Path("Pulumi.production.yaml").read_text() == FILE


def test_promote_succeeds_if_the_program_has_the_values_already(stacks: dict[str, Any]) -> None:
    stacks["staging"] = stack(running("main", "3.6.1"))
    answer = answer_of("promote", "--from", "staging", "--to", "production", "--cluster", "main")
    assert answer == ("nothing to promote: main runs these values", 0)


@pytest.mark.usefixtures("stacks")
@pytest.mark.parametrize("source", ["production", "acme/production"])
def test_a_stack_is_not_promoted_to_itself(source: str) -> None:
    with pytest.raises(InvalidInputError, match=f"--from and --to name the same stack, {source}"):
        answer_of("promote", "--from", source, "--to", "production", "--cluster", "main")
    assert Path("Pulumi.production.yaml").read_text() == FILE
