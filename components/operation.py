"""Starts operations: a local command whose standard input is the desired state as JSON."""

import shlex
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pulumi
import pulumi_command as command

CHECKOUT = Path(__file__).resolve().parents[1]
NOTHING = "true"


def command_line(verb: str, *arguments: str) -> str:
    """The command line of an operation.

    It replaces the shell, because an interrupted Pulumi kills only the shell.
    """
    return " ".join(["exec", *_start_of_command(), verb, *arguments])


def _start_of_command() -> tuple[str, str, str]:
    """Python and the module. The path is relative, because the state outlives this folder."""
    project = Path.cwd()
    if project == CHECKOUT:
        return ".venv/bin/python", "-m", "operations"
    python = Path(sys.prefix, "bin/python")
    if python.is_relative_to(project):
        python = python.relative_to(project)
    return shlex.quote(str(python)), "-m", "etcd_cluster.operations"


def local_command(
    name: str,
    *,
    stdin: pulumi.Input[str],
    create: pulumi.Input[str] = NOTHING,
    update: pulumi.Input[str] = NOTHING,
    delete: str | None = None,
    triggers: Sequence[pulumi.Input[str]] | None = None,
    remembers: bool = False,
    opts: pulumi.ResourceOptions | None = None,
    **inputs: Any,  # noqa: ANN401  what Command takes
) -> command.local.Command:
    """A local command. Pulumi prints its progress, and its output is one line of JSON.

    With `remembers`, it gets the output of its previous run in its environment.
    """
    return command.local.Command(
        name,
        create=create,
        update=update,
        delete=delete,
        stdin=stdin,
        triggers=list(triggers) if triggers else None,
        add_previous_output_in_env=remembers,
        logging=command.local.Logging.STDERR,
        **inputs,
        opts=pulumi.ResourceOptions.merge(opts, pulumi.ResourceOptions(delete_before_replace=True)),
    )
