"""In a terminal, a command without --stack takes the stack that Pulumi has selected."""

import json
import os
import pty
import subprocess
from pathlib import Path

import pytest

from tests.cli.calls import PROGRAM, PROJECT, run_program

# Like Pulumi: PULUMI_STACK comes first, and a short name has no organization. No stack can be read.
PULUMI = """#!/bin/sh
echo "$*" >>"$0.calls"
case "$*" in
    "stack --show-name --fully-qualify-stack-names"*) ;;
    *) echo "error: the backend is away" >&2; exit 1 ;;
esac
case "${PULUMI_STACK-$SELECTED}" in
    */*) echo "${PULUMI_STACK-$SELECTED}" ;;
    broken) echo "error: no Pulumi.yaml project file found" >&2; exit 1 ;;
    *) echo "error: no stack selected; please use 'pulumi stack select'" >&2; exit 1 ;;
esac
"""


@pytest.fixture(autouse=True)
def calls(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The file with the arguments of each call of `pulumi`. The stack dev is selected."""
    (tmp_path / "pulumi").write_text(PULUMI)
    (tmp_path / "pulumi").chmod(0o755)
    (tmp_path / "pulumi.calls").touch()
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    monkeypatch.setenv("SELECTED", "organization/etcd/dev")
    monkeypatch.delenv("PULUMI_STACK", raising=False)
    return tmp_path / "pulumi.calls"


def in_terminal(*arguments: str) -> subprocess.CompletedProcess[str]:
    """Nobody types anything, so a command that reads standard input does not end in time."""
    keyboard, terminal = pty.openpty()
    try:
        argv = [*PROGRAM, *arguments]
        return subprocess.run(argv, cwd=PROJECT, stdin=terminal, capture_output=True, text=True, timeout=120)
    finally:
        os.close(terminal)
        os.close(keyboard)


def test_a_command_that_changes_nothing_reads_the_selected_stack_without_a_line_about_it() -> None:
    done = in_terminal("plan")
    assert "plan failed: the stack dev cannot be read" in done.stderr
    assert "selected" not in done.stderr


def test_a_command_that_changes_the_cluster_first_prints_the_selected_stack() -> None:
    first, second, *_ = in_terminal("converge").stderr.splitlines()
    assert first.endswith("using the selected stack: dev")
    assert "converge failed: the stack dev cannot be read" in second


def test_a_stack_of_pulumi_cloud_keeps_its_organization(calls: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PULUMI_STACK", "acme/etcd/production")
    in_terminal("plan")
    assert calls.read_text().endswith("--stack acme/production\n")


def test_compare_takes_the_selected_stack_too() -> None:
    assert "--stack and --with name the same stack, dev" in in_terminal("compare", "--with", "dev").stderr


def test_a_typed_stack_comes_before_the_selected_one(calls: Path) -> None:
    done = in_terminal("converge", "--stack", "production")
    assert "the stack production cannot be read" in done.stderr
    assert "--show-name" not in calls.read_text()


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        (["restore", "--yes"], "the following arguments are required: --stack"),
        (["promote", "--from", "staging"], "the following arguments are required: --to"),
        (["converge", "--stack", ""], "the name of the stack is empty"),
        (["etcdctl", "put", "limit", "--", "-1", "--stack", "staging"], "write --stack NAME before --"),
        (["etcdctl", "put", "--", "limit", "-1", "--stack=staging"], "write --stack NAME before --"),
    ],
)
def test_the_selected_stack_is_not_taken_where_it_could_be_a_mistake(calls: Path, arguments, error: str) -> None:
    done = in_terminal(*arguments)
    assert done.returncode == 2
    assert error in done.stderr
    assert not calls.read_text()


def test_without_a_selected_stack_the_error_has_both_ways_also_as_json(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SELECTED", "")
    done = in_terminal("plan", "--json")
    error = (
        "no stack is selected.\n"
        "Either name the stack with --stack NAME, or run in the project directory:\n  pulumi stack select"
    )
    assert done.returncode == 2
    assert error in done.stderr
    assert error in json.loads(done.stdout).values()


def test_a_variable_that_names_no_stack_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PULUMI_STACK", "prodution")
    done = in_terminal("join", "m1")
    assert done.returncode == 2
    assert "PULUMI_STACK is 'prodution', which is not a stack of this project" in done.stderr


def test_other_errors_of_pulumi_are_printed(calls: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SELECTED", "broken")
    done = in_terminal("preflight")
    assert done.returncode == 1
    assert "the selected stack cannot be read: there is no Pulumi.yaml here" in done.stderr
    calls.with_name("pulumi").unlink()
    assert "cannot be read: pulumi is not on PATH" in in_terminal("preflight").stderr


def test_a_script_never_gets_the_selected_stack(calls: Path) -> None:
    done = run_program("converge")
    assert done.returncode == 2
    assert "name the stack with --stack NAME. The selected stack is used only in a terminal" in done.stderr
    assert not calls.read_text()


@pytest.mark.parametrize(
    "arguments",
    [
        ["etcdctl", "del", "/app/", "--prefix", "--stack", ""],
        ["etcdctl", "del", "/app/", "--prefix", "--stack="],
        ["promote", "--from", "staging", "--to", ""],
    ],
)
def test_an_unset_variable_in_a_script_does_not_become_the_selected_stack(calls: Path, arguments: list[str]) -> None:
    done = run_program(*arguments)
    assert not calls.read_text()
    assert done.returncode == 2
    assert "the name of the stack is empty" in done.stderr


def test_help_neither_asks_pulumi_nor_waits_for_input(calls: Path) -> None:
    assert in_terminal("help", "recovery").returncode == 0
    assert not calls.read_text()
