"""Runs commands as a person types them: in this process on given hosts, or as the whole program."""

import subprocess
import sys
from collections.abc import Callable, Mapping
from pathlib import Path

from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.cli.shared.declaration import Subcommand
from etcd_cluster.cli.status import show as status
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired

PROJECT = Path(__file__).parents[2]
PROGRAM = (sys.executable, "-m", "operations")


def options_of(*arguments: str) -> CommandOptions:
    return parse_arguments(arguments)[1]


def action_of(command: Subcommand) -> Callable:
    """Return the action that does the command's work. `status` imports its own only when it runs."""
    return status.ACTION if command.name == "status" else command.action


def answer_of(*arguments: str) -> Answer:
    """The answer of a command that reads nothing from standard input."""
    command, options = parse_arguments(arguments)
    return command.action(options, "")


async def answer_on(hosts: Hosts, desired: Desired, *arguments: str) -> Answer:
    """The answer of a command whose action is OnHosts. No stack is read or locked."""
    command, options = parse_arguments([*arguments, "--stack", desired.stack])
    return await action_of(command).work(options.with_member_names(str), desired, hosts)


def run_program(
    *arguments: str, stdin: str = "", env: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[str]:
    """Standard input is a pipe with this text."""
    return subprocess.run([*PROGRAM, *arguments], cwd=PROJECT, input=stdin, env=env, capture_output=True, text=True)
