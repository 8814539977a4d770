"""Commands read Pulumi's command line as the real CLI does."""

import json
import re
from pathlib import Path

import pytest

from etcd_cluster.stack.pulumi_arguments import WITH_VALUE, parse_pulumi_arguments
from tests.toolchain.stack import Stack

SUBCOMMANDS = ("up", "destroy", "preview", "refresh", "watch")
# A line of the help, such as `  -s, --stack string`. An optional value is written as `string[="true"]`.
OPTION = re.compile(r"^ {2,6}(?:(-\w), )?(--[\w-]+)(?: (\S+))?(?:  |$)", re.MULTILINE)
# The help does not list them. The Automation API passes the first three.
HIDDEN = ("--client", "--exec-agent", "--exec-kind", "--output", "--tracing-header")
PROGRAM = """
    import sys
    from pulumi_command import local

    line = f"{sys.executable} command.py"
    local.Command("reads", create=line, delete=line)
"""
COMMAND = """
import json, pathlib
from etcd_cluster.stack.deletions import read_public_keys
from etcd_cluster.stack.pulumi_run import current_run

run = current_run()
seen = [run.typed_command, read_public_keys(run.stack, "c").get("on_leave")]
pathlib.Path("seen.json").write_text(json.dumps(seen))
"""


@pytest.fixture
def helps(stack: Stack) -> dict[str, str]:
    stack.environment |= {"PULUMI_EXPERIMENTAL": "true", "PULUMI_DEBUG_COMMANDS": "true"}
    return {subcommand: stack.run(subcommand, "--help").text for subcommand in SUBCOMMANDS}


def test_exactly_the_options_that_need_a_value_take_the_next_argument(helps: dict[str, str]) -> None:
    options = {option for text in helps.values() for option in OPTION.findall(text)}
    options = {one for one in options if not one[1].startswith("--remote")}  # such a run starts nothing here
    assert {("-s", "--stack", "string"), ("-y", "--yes", ""), ("-C", "--cwd", "string")} <= options
    # The help of one switch shows `false` where others have the type of their value.
    with_value = {name for _, name, value in options if value not in {"", "false"} and "[=" not in value}
    assert with_value | set(HIDDEN) == WITH_VALUE
    for short, name, _ in options:
        for spelling in filter(None, (short, name)):
            parsed = parse_pulumi_arguments([spelling, "destroy", "up"], {})
            if name in with_value:
                assert parsed == ("up", {name: "destroy"}), spelling
            else:
                assert parsed.subcommand == "destroy", spelling


def test_the_hidden_options_need_a_value(stack: Stack) -> None:
    for name in HIDDEN:
        assert "unknown flag" not in stack.run("up", name, "--unknown", "--help", succeeds=name != "--output").text


def test_every_alias_is_known(helps: dict[str, str]) -> None:
    assert "Aliases:" in helps["destroy"]
    for subcommand, text in helps.items():
        for alias in re.findall(r"\w+", "".join(re.findall(r"^Aliases:\n(.*)", text, re.MULTILINE))):
            assert parse_pulumi_arguments([alias], {}).subcommand == subcommand


@pytest.mark.parametrize("folder", [".", "below"])
def test_a_command_reads_the_subcommand_and_the_configuration_of_its_run(stack: Stack, folder: str) -> None:
    stack.program(PROGRAM)
    (stack.directory / "command.py").write_text(COMMAND)
    (stack.directory / folder).mkdir(exist_ok=True)
    stack.run("stack", "init", "dn")
    stack.run("config", "set-all", "--plaintext", "etcd-cluster:name=c", "--plaintext", "etcd-cluster:on_leave=x")
    text = (stack.directory / "Pulumi.dn.yaml").read_text()
    Path(stack.directory, folder, "other.yaml").write_text(text.replace("on_leave: x", "on_leave: keep_data"))

    def seen(*arguments: str) -> list[str]:
        stack.run("-C", folder, "-s", "dn", *arguments)
        return json.loads((stack.directory / "seen.json").read_text())

    assert seen("update", "-yfm", "destroy") == ["'pulumi up --stack dn'", "x"]
    assert seen("down", "-yf", "--config-file", "other.yaml") == ["'pulumi destroy --stack dn'", "keep_data"]
