"""The declarations of the commands, their options, and --help."""

import json
import os
import re
import shlex
import subprocess
import sys

import pytest

from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.cli.shared.catalog import MODULES, PACKAGE, load_command
from etcd_cluster.cli.shared.declaration import CommandGroup
from etcd_cluster.stack.cache import SharedResult, shared_result
from etcd_cluster.stack.lock import stack_lock
from etcd_cluster.stack.no_cluster import note_no_cluster
from etcd_cluster.version import VERSION
from tests.cli.calls import PROJECT, options_of, run_program

COMMANDS = [load_command(name) for name in MODULES]
SLOW = {"asyncio", "asyncssh", "cryptography", "pulumi", "pydantic", "rich", "subprocess", "yaml"}
DESIRED = json.dumps({"stack": "s", "members": [{"name": "m1", "host": {"host_key": "key"}}]})
PRINT_MODULES = """
import atexit, sys
from etcd_cluster.cli.main import main
atexit.register(lambda: print(*sys.modules))
sys.exit(main())
"""


@pytest.fixture(autouse=True)
def _own_state(tmp_path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))


def output_and_modules(*arguments: str, stdin: str = "") -> tuple[str, set[str]]:
    """What the program prints, and what it has imported at its end."""
    argv = [sys.executable, "-c", PRINT_MODULES, *arguments]
    done = subprocess.run(argv, cwd=PROJECT, input=stdin, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    *output, modules = done.stdout.splitlines()
    return "\n".join(output), set(modules.split())


def commands_in(modules: set[str]) -> set[str]:
    return {name for name, module in MODULES.items() if f"{PACKAGE}.{module}" in modules}


def test_every_module_that_declares_a_command_is_listed_under_the_name_of_this_command() -> None:
    assert [command.name for command in COMMANDS] == list(MODULES)
    folder = PROJECT / PACKAGE.replace(".", "/")
    declaring = [path for path in folder.rglob("*.py") if "\nCOMMAND = " in path.read_text()]
    assert sorted(declaring) == sorted(folder / f"{module.replace('.', '/')}.py" for module in MODULES.values())


@pytest.mark.parametrize("name", MODULES)
def test_the_help_of_a_command_has_an_example_that_is_valid(name: str, monkeypatch, capsys) -> None:
    monkeypatch.setenv("COLUMNS", "200")
    with pytest.raises(SystemExit, match=r"^0$"):
        parse_arguments([name, "--help"])
    text = capsys.readouterr().out
    assert max(map(len, text.splitlines())) <= 100
    [example] = re.findall(r"^example: etcd-cluster (.+)$", text, re.MULTILINE)
    assert options_of(*shlex.split(example)).command == name


def test_the_overall_help_has_each_command_under_its_task_within_100_columns(monkeypatch, capsys) -> None:
    monkeypatch.setenv("COLUMNS", "200")
    with pytest.raises(SystemExit, match=r"^0$"):
        parse_arguments(["--help"])
    text = capsys.readouterr().out
    assert max(map(len, text.splitlines())) <= 100
    sections = dict(section.split("\n", 1) for section in text.split("\n\n") if "\n" in section)
    for group in set(CommandGroup) - {CommandGroup.PULUMI}:
        listed = re.findall(r"^  ([a-z-]+) ", sections[f"{group.value}:"], re.MULTILINE)
        assert listed == [command.name for command in COMMANDS if command.group is group] != []
    assert "exit codes:" in sections
    assert [one.name for one in COMMANDS if one.group is CommandGroup.PULUMI and f"  {one.name} " in text] == []


def test_the_documentation_has_every_command_for_people() -> None:
    page = (PROJECT / "docs" / "operations.md").read_text()
    groups = set(CommandGroup) - {CommandGroup.PULUMI, CommandGroup.MANUAL}
    assert all(f"| `{command.name}" in page for command in COMMANDS if command.group in groups)


def test_every_command_takes_a_stack_and_can_print_json() -> None:
    options = options_of("logs", "m1", "--stack", "prod", "--lines", "7")
    assert (options.command, options.member, options.stack, options.lines) == ("logs", "m1", "prod", 7)
    assert not options.json
    for command in COMMANDS:
        if command.stack_option:
            example = shlex.split(command.example.replace("--markdown", ""))
            assert options_of(command.name, *example, "--json").json


def test_the_commands_that_do_steps_outlive_a_kill() -> None:
    detaching = [command for command in COMMANDS if command.detaches]
    names = {"converge", "join", "leave", "shutdown", "restore", "defrag", "free-space", "reboot", "restart"}
    assert {command.name for command in detaching} == names
    assert all(command.changes_cluster for command in detaching)


def test_members_can_be_typed_with_commas_and_twice() -> None:
    options = options_of("reboot", "M3,m1,", "m3", "--stack", "s")
    assert options.with_member_names(str.lower).members == ("m1", "m3")


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ([], "the following arguments are required: COMMAND"),
        (["state"], "there is no command 'state'"),
        (["status", "--yes"], "unrecognized arguments: --yes"),
        (["status", "--watch", "--html", "file"], "not allowed with argument --watch"),
        (["status", "--watch", "--strict"], "omit --strict"),
        (["restore", "--abort", "--from", "latest", "--stack", "s"], "--abort restores nothing"),
        (["restore-keys", "--undo", "file", "--from", "m1", "--stack", "s"], "--undo reads only its file"),
        (["compare", "--with", "staging"], "the following arguments are required: --stack"),
    ],
)
def test_a_wrong_command_line_is_exit_code_2(arguments: list[str], error: str) -> None:
    done = run_program(*arguments)
    assert (done.returncode, done.stdout) == (2, "")
    assert error in done.stderr


def test_the_version_needs_no_command() -> None:
    output, modules = output_and_modules("--version")
    assert output == f"etcd-cluster {VERSION}"
    assert not commands_in(modules)


def test_join_imports_nothing_slow_if_the_machine_has_joined(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PULUMI_COMMAND_STDOUT", '{"machine": "a"}')
    output, modules = output_and_modules("join", "m1", "--machine", "a", stdin=DESIRED)
    assert json.loads(output)["machine"] == "a"
    assert (commands_in(modules), modules & SLOW) == ({"join"}, set())


def test_join_imports_nothing_slow_if_there_is_no_cluster_yet() -> None:
    with stack_lock("s", "preflight", 0):
        note_no_cluster("s", {"m1": "key"})
    output, modules = output_and_modules("join", "m1", "--machine", "a", stdin=DESIRED)
    assert json.loads(output)["machine"] == "a"
    assert (commands_in(modules), modules & SLOW) == ({"join"}, set())


@pytest.mark.parametrize("again", [[], ["--again"]])
def test_the_preflight_imports_nothing_slow_if_another_one_has_its_result(again, monkeypatch) -> None:
    question = "preflight again" if again else "preflight"
    with monkeypatch.context() as patch:
        patch.setattr("time.time", lambda: 2.0**33)  # the result stays valid, also on a slow machine
        shared_result(question, DESIRED, "m1", lambda: {"m1": SharedResult("checked", "[]")})
    output, modules = output_and_modules("preflight", "m1", *again, stdin=DESIRED)
    assert output == "[]"
    assert (commands_in(modules), modules & SLOW) == ({"preflight"}, set())


def test_a_closed_standard_input_is_an_empty_one() -> None:
    argv = [sys.executable, "-m", "operations", "plan"]
    done = subprocess.run(argv, cwd=PROJECT, preexec_fn=lambda: os.close(0), capture_output=True, text=True)
    assert done.returncode == 2
    assert "name the stack with --stack NAME" in done.stderr
