"""In a stack with several clusters, each command sees only its own."""

from collections.abc import Callable
from contextvars import copy_context
from datetime import UTC, datetime
from typing import Any

import pytest

from etcd_cluster.advice.actions import Command
from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.cli.shared.inputs import read_input
from etcd_cluster.common.invocation import command_line
from etcd_cluster.stack import current_config, export
from etcd_cluster.stack.lock import lock_name, lock_name_in_json
from etcd_cluster.stack.roster import read_roster
from etcd_cluster.state.desired import Desired
from tests.stack.two_clusters import component, released, stack, wanted

MAIN = wanted("main", 5)
EVENTS = wanted("events")
OLD = wanted("old", 5, by_name=False)
BOTH = stack(component(MAIN, modified="2"), component(EVENTS))
Use = Callable[[dict[str, Any]], None]


@pytest.fixture
def use(monkeypatch: pytest.MonkeyPatch) -> Use:
    monkeypatch.setattr(current_config, "read_spec", lambda *_: None)
    return lambda state: monkeypatch.setattr(export, "export_stack", lambda *_, **__: state)


def read(*options: str, stdin: str = "") -> Desired:
    return copy_context().run(read_input, parse_arguments(["status", *options])[1], stdin)[1]


@pytest.mark.parametrize(
    "neighbour", [component(MAIN, modified="2"), component(OLD, modified="2"), released(OLD, modified="2")]
)
def test_the_newer_run_of_another_cluster_changes_nothing(use: Use, neighbour: list[dict[str, Any]]) -> None:
    use(stack(neighbour, component(EVENTS)))
    leaving = read_roster(EVENTS, "m1")
    assert (leaving.members, leaving.known_cluster) == (EVENTS.members, "id-of-events")
    assert read_roster(EVENTS) == EVENTS
    assert export.read_cluster_id(EVENTS) == "id-of-events"


def test_a_new_cluster_has_nothing_of_a_released_one_beside_it(use: Use) -> None:
    use(stack(released(OLD)))
    assert export.read_cluster_id(EVENTS) == ""
    assert read_roster(EVENTS).departed == ()


def test_a_stack_cluster_is_one_cluster_while_it_moves_below_its_component(use: Use) -> None:
    ends = {"admin": {"first": "2027-05-01T00:00:00+00:00"}}
    use(stack(component(OLD)[:2], released(OLD)[1:], client_copies=ends))
    found = read("--stack", "s")
    assert found.known_cluster == "id-of-old"
    assert found.last_run.client_copies == {"admin": datetime(2027, 5, 1, tzinfo=UTC)}


def test_only_a_stack_cluster_has_its_last_run_in_the_outputs_of_the_stack(use: Use) -> None:
    use(stack(released(OLD), component(EVENTS), component(MAIN, cluster_id="own"), cluster_id="of the stack"))
    ids = [export.read_cluster("s", name).last_run.cluster_id or None for name in ("old", "events", "main")]
    assert ids == ["of the stack", None, "own"]


def test_a_cluster_that_a_later_version_has_changed_is_refused(use: Use) -> None:
    use(stack(component(MAIN, etcd_cluster_version="10.0.0"), component(EVENTS)))
    assert read("--stack", "s", "--cluster", "events").cluster == "events"
    with pytest.raises(RefusalError, match=r"etcd-cluster 10\.0\.0 has changed"):
        read("--stack", "s", "--cluster", "main")


def test_a_command_does_not_guess_the_cluster(use: Use) -> None:
    use(BOTH)
    with pytest.raises(RefusalError, match=r"several clusters: events, main\.\nRun the command again with --cluster"):
        read("--stack", "s")


def test_a_cluster_without_a_rollout_counts_too(use: Use) -> None:
    use(stack(component(MAIN), component(EVENTS)[:2]))
    with pytest.raises(RefusalError, match="several clusters"):
        read("--stack", "s")
    with pytest.raises(OperationError, match="has no cluster events yet"):
        read("--stack", "s", "--cluster", "events")


def test_an_unknown_cluster_is_an_error_with_the_names(use: Use) -> None:
    use(BOTH)
    with pytest.raises(InvalidInputError, match=r"event is not a cluster of the stack s\. .*: events, main"):
        read("--stack", "s", "--cluster", "event")


def test_the_name_is_that_of_the_cluster_as_people_type_it(use: Use) -> None:
    use(stack(component(MAIN), component(EVENTS, resource_name="second")))
    assert read("--stack", "s", "--cluster", " Events ").members == EVENTS.members


def test_an_empty_name_is_not_taken_for_the_only_cluster(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        read("--stack", "s", "--cluster", "")
    assert "the name of the cluster is empty" in capsys.readouterr().err


def test_the_desired_state_of_another_cluster_is_refused() -> None:
    with pytest.raises(InvalidInputError, match="is that of main, not of events"):
        read("--cluster", "events", stdin=MAIN.model_dump_json())


@pytest.mark.parametrize(
    ("state", "typed", "option"),
    [
        (BOTH, ["--cluster", "EVENTS"], " --cluster events"),
        (stack(component(EVENTS)), [], " --cluster events"),
        (stack(released(OLD), component(EVENTS)), ["--cluster", "old"], " --cluster old"),
        (stack(released(OLD)), [], ""),
    ],
)
def test_advice_names_the_cluster_if_its_stack_can_have_several(
    use: Use, state: dict[str, Any], typed: list[str], option: str
) -> None:
    def advice() -> tuple[str, Command]:
        read_input(parse_arguments(["status", "--stack", "s", *typed])[1], "")
        return command_line("defrag", "s"), Command(arguments=("defrag",), stack="s")

    use(state)
    context = copy_context()
    line, action = context.run(advice)
    assert line == f"etcd-cluster defrag{option} --stack s"
    assert context.run(str, action) == f"in the project directory, run:\n  {line}\n"
    assert action.model_dump()["arguments"] == tuple(f"defrag{option}".split())


def test_each_cluster_has_its_lock_and_a_stack_cluster_that_of_released_versions() -> None:
    names = [lock_name(state) for state in (MAIN, EVENTS, OLD)]
    assert len(set(names)) == 3
    assert names[2] == OLD.stack
    assert names == [lock_name_in_json(state.model_dump()) for state in (MAIN, EVENTS, OLD)]
