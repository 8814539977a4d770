"""The administrator of the walks understands what is printed, and nothing else."""

from textwrap import indent

import pytest

from etcd_cluster.advice.actions import (
    AGAIN,
    UP,
    Again,
    BringBack,
    ByHand,
    ChangeRelease,
    Command,
    CopyFile,
    FreeSpace,
    MoveAway,
    OnHost,
    Pulumi,
    RemoveKey,
    ReplaceHosts,
    RevertKeys,
    SetKey,
    SwitchOff,
    Wait,
    WriteHostKey,
)
from etcd_cluster.advice.fixes import Action, FixOption, fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import SUBJECT, Subject
from etcd_cluster.state.health import repair_action
from etcd_cluster.state.member_fixes import add_again_action, set_back_action
from tests.helpers.world import world
from tests.soak.administrator import with_options
from tests.soak.printed import TEXTS, ways_in

BOTH = ("m1", "m2")
DESIRED = world(3).wanted
ACTIONS = (
    AGAIN,
    Pulumi(arguments=("up", "--skip-preview")),
    Command(arguments=("restore", "--from", "m3", "--lost", "m1,m2"), stack="prod"),
    OnHost(members=BOTH, command="systemctl disable --now etcd"),
    MoveAway(members=BOTH, paths=("/opt/etcd/identity.json", "/opt/etcd/initial.yml", "/opt/etcd/data/member")),
    BringBack(members=BOTH),
    SwitchOff(members=("m1",)),
    FreeSpace(member="m1", path="/opt/etcd/data"),
    SetKey(key="restored_cluster", value="cdf818194e3a8c32"),
    SetKey(key="members.m1.host_key", value="ssh-ed25519 AAAA"),
    RemoveKey(key="pause_after"),
    RevertKeys(),
    RevertKeys(keys=("release", "ports.peer")),
    set_back_action(DESIRED.members[0]),
    add_again_action(BOTH, copy_with(DESIRED, departed=DESIRED.members)),
    ChangeRelease(minor="3.6", version="3.6.16"),
    ReplaceHosts(members=BOTH),
    WriteHostKey(member="m1"),
    CopyFile(member="m1", path="/root/etcd.db", to="./etcd.db"),
    ByHand(task="stop_clients", text="stop all clients of the cluster"),
    Wait(until="that run ends"),
)


def read(*fix_options: FixOption) -> list[tuple[Action, ...]]:
    SUBJECT.set(Subject(stack="prod"))
    refusal = problem_with_fix("refused: m1 is down", fix_options)
    output = f"Diagnostics:\n{indent(refusal, '    ')}\n\n    error: update failed\n"
    return [found.actions for found in ways_in(output)]


@pytest.mark.parametrize("action", ACTIONS, ids=lambda action: action.action)
def test_an_action_is_read_from_its_text_at_each_place_of_a_way(action: Action) -> None:
    fix_options = [
        fix_option(action),
        fix_option(action, UP, note="It is safe."),
        fix_option(UP, action, UP, when="you have reinstalled m1, m2"),
    ]
    assert read(*fix_options) == [one.actions for one in fix_options]


def test_the_steps_of_a_repair_are_read_in_its_place() -> None:
    start = OnHost(members=("m1",), command="systemctl start etcd")
    down = HealthIssue(member="m1", message="it is down", fix=(fix_option(start), fix_option(UP, when="it is slow")))
    assert read(fix_option(repair_action([down]), AGAIN)) == [(start, AGAIN), (UP, AGAIN)]


def test_every_text_has_an_example() -> None:
    assert {action.action for action in ACTIONS} == TEXTS.keys()


def test_no_part_of_a_way_with_a_task_for_a_person_is_followed() -> None:
    task = ByHand(task="think", text="think about it")
    assert read(fix_option(task, UP), fix_option(task, AGAIN, UP, when="you can"), fix_option(UP, task)) == []


def test_an_option_is_removed_with_its_value() -> None:
    command = ("restore", "--again", "--lost", "m1", "--from", "m2")
    again = Again(remove=("--lost", "--again"), add=("--lost", "m3"))
    assert with_options(command, again) == ("restore", "--from", "m2", "--lost", "m3")
