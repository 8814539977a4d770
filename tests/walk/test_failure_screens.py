"""Every failure is printed in one order: outcome, state, cause, evidence, one fix, alternatives."""

import io
import re
import sys

import pytest

from etcd_cluster.advice import errors
from etcd_cluster.advice.actions import AGAIN, UP, ByHand, OnHost, RemoveMembers, rebuild_action
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option, mount_fix
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.cli.shared import ending as command_ending
from etcd_cluster.cli.shared.catalog import load_command
from etcd_cluster.cli.shared.ending import CommandRun, failure_screen
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import SUBJECT, TYPED_COMMAND, Subject, quoted_pulumi
from etcd_cluster.observe.wait import not_healthy_error
from etcd_cluster.stack.pulumi_run import PulumiRun
from tests.walk import edges
from tests.walk.commands import command, ending
from tests.walk.etcd import settle
from tests.walk.histories import boot_with_disk, cluster, configure, damage_data
from tests.walk.hosts import Run
from tests.walk.program.runs import run_pulumi

FIX = fix_option(OnHost(members=("m2",), command="the fix"), AGAIN)
OTHER = fix_option(UP, when="the alternative")
ISSUE = HealthIssue(member="m2", message="the cause", evidence=("the evidence",), fix=(FIX, OTHER))
KINDS = {
    errors.OperationError: lambda: errors.OperationError("the cause", FIX, OTHER),
    errors.RefusalError: lambda: errors.RefusalError("the cause", FIX, OTHER),
    errors.InvalidInputError: lambda: errors.InvalidInputError("the cause", FIX, OTHER),
    errors.DeniedError: lambda: errors.DeniedError("the cause", FIX, OTHER),
    errors.ClientUpdateError: lambda: errors.ClientUpdateError("app on a", "the cause", FIX, OTHER),
    errors.StoppedError: lambda: errors.StoppedError("the cause", FIX, OTHER),
    errors.NotHealthyError: lambda: not_healthy_error("m2 is down", (ISSUE,)),
    errors.ChangedError: lambda: errors.ChangedError("the cause"),
    errors.UnreachableError: lambda: errors.UnreachableError("m2", "the cause"),
    errors.ScriptError: lambda: errors.ScriptError("m2", "start", 1, "the cause"),
}
ORDER = ("pulumi up ", "members healthy", "the cause", "the evidence", "the fix", "the alternative")


@pytest.fixture(autouse=True)
def _started_by_pulumi(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(command_ending, "current_run", lambda: PulumiRun(engine="127.0.0.1:1"))
    previous = TYPED_COMMAND.set(lambda: quoted_pulumi("up"))
    yield
    TYPED_COMMAND.reset(previous)


def last_message(world, monkeypatch: pytest.MonkeyPatch) -> str:
    """What the rollout prints after its progress lines. `ending` checks the rules for steps."""
    monkeypatch.setattr(sys, "stdin", io.StringIO(world.stack.rollout.stdin))
    output = ending(world, "converge")[1]
    return output[re.search("^pulumi up ", output, re.MULTILINE).start() :]


def test_every_kind_of_error_has_an_example() -> None:
    classes = {one for one in vars(errors).values() if isinstance(one, type)}
    assert KINDS.keys() == {one for one in classes if issubclass(one, errors.OperationError)}


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.__name__)
def test_each_kind_of_error_is_printed_in_the_same_order(kind, monkeypatch: pytest.MonkeyPatch) -> None:
    world, error = cluster(), KINDS[kind]()

    async def fail(*_: object, **__: object) -> None:
        raise error

    monkeypatch.setattr("etcd_cluster.workflows.rollout.converge", fail)
    screen = last_message(world, monkeypatch)
    parts = re.findall("|".join(ORDER), screen.replace("pulumi up --stack", ""))
    assert parts == [part for part in ORDER if part in parts]
    assert {"pulumi up ", "the cause", *(ORDER[-2:] if error.fix else ())} <= {*parts}
    assert ("members healthy" in parts) == (error.exit_code == 1)
    assert "converge" not in screen


def test_a_rollback_ends_with_the_state_and_needs_no_status() -> None:
    world = cluster()
    configure(world, settings="refused")
    command(world, "pulumi", "up")
    output = ending(world, "converge", "--stack", "s")[1]
    outcome, state, cause, *rest = output.partition("\npulumi up failed. ")[2].splitlines()
    assert re.fullmatch(r"m\d was rolled back, and is healthy again\. Not changed: m\d, m\d\.", outcome)
    assert state.startswith("c is serving: 3 of 3 members healthy")
    assert cause.startswith("Cause: with the change, ")
    assert "etcd-cluster status" not in "".join(rest)


def test_a_damaged_member_gets_the_command_with_the_next_value(monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    world.configuration = world.configuration.with_member(world.configuration.members[1]._replace(rebuild=4))
    command(world, "pulumi", "up")
    damage_data(world)
    world.machines["m2"].start()
    settle(world)
    screen = last_message(world, monkeypatch)
    assert screen.startswith("pulumi up was refused.\nc: 2 of 3 members healthy")
    edit = "pulumi config set --path etcd-cluster:members.m2.rebuild 5 --stack s &&\n  pulumi up --stack s\n"
    assert edit in screen


def test_status_is_suggested_only_for_a_member_whose_cause_is_not_printed(monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    boot_with_disk(world, "m3", "unmounted")
    for error, is_suggested in ((ISSUE, True), (copy_with(ISSUE, member="m3"), False)):

        async def fail(*_: object, issue: HealthIssue = error, **__: object) -> None:
            raise not_healthy_error("it is down", (issue,))

        monkeypatch.setattr("etcd_cluster.workflows.rollout.converge", fail)
        assert last_message(world, monkeypatch).endswith("etcd-cluster status --stack s\n") == is_suggested


def test_several_members_share_one_fix_that_ends_with_one_run() -> None:
    memory = fix_option(ByHand(task="add_memory", text="add memory"), UP)
    issues = (
        HealthIssue(member="m1", message="it is not mounted", fix=mount_fix("m1", "/data", UP)),
        HealthIssue(member="m2", message="it has no memory", fix=(memory,)),
    )
    assert str(not_healthy_error("no quorum", issues)).splitlines()[3:] == [
        "To fix this:",
        "  1. On m1, attach the disk and mount /data.",
        "  2. For m2: add memory.",
        "  3. In the project directory, run:",
        "       pulumi up",
        "If the disk is lost, on m1, mount an empty file system at /data, then run 'pulumi up'.",
    ]


def test_a_program_gets_the_argument_and_its_value() -> None:
    SUBJECT.set(Subject(stack="s", is_in_program=True, read_value=lambda _: "1"))
    advice = problem_with_fix("", [fix_option(rebuild_action("m1"), UP)])
    assert advice == "In the program, set the argument `members.m1.rebuild` to 2, then run 'pulumi up --stack s'."


def test_a_name_with_dots_is_one_part_of_the_key() -> None:
    advice = str(fix_option(RemoveMembers(members=("db.example",))))
    assert advice.endswith("""pulumi config rm --path 'etcd-cluster:members["db.example"]'""")


def test_a_refusal_after_a_step_says_that_the_run_stopped_and_what_it_has_done() -> None:
    run, error = CommandRun(), RefusalError("m2 is unreachable")
    error.state = "c: 2 of 3 members healthy"
    with run.note_step("restart m1"):
        pass
    screen = failure_screen(load_command("converge"), run, error)
    assert screen.startswith("pulumi up stopped. Already done: restart m1.\nc: 2 of 3 members healthy\nCause: m2")


def test_the_result_of_a_run_names_the_cluster_for_status() -> None:
    world = cluster(1, in_program=True, backup=False, probe=False)
    edges.runs[:] = [Run(world)]
    printed = "\n".join(message.text for message in run_pulumi(edges.runs[-1], ("up",)).messages)
    assert "Run 'etcd-cluster status --cluster c --stack s'" in printed
