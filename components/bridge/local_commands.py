"""Creates the local commands that run the CLI, with the desired state as JSON on stdin.

A team shares a stack, so no input refers to the Python of one machine. start.sh finds it.
"""

import os
import sys
from collections.abc import Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any

import pulumi
import pulumi_command as command

from etcd_cluster.common.invocation import PROGRAM, quoted_pulumi
from etcd_cluster.components.engine import messages

CHECKOUT = Path(__file__).resolve().parents[2]
IN_CHECKOUT = ".venv/bin/python -m operations"  # as stacks have recorded it
START = Path(__file__).parents[1] / "start.sh"
NOTE = Path(".cache/etcd-cluster/python")  # start.sh reads it
NOTHING = "true"


def subcommand_line(verb: str, *arguments: str) -> str:
    """Return the shell command line that runs this tool's subcommand `verb`.

    It uses `exec`, because Pulumi kills only the shell when it is interrupted.
    """
    return " ".join(["exec", IN_CHECKOUT if _is_in_checkout() else PROGRAM, verb, *arguments])


def _is_in_checkout() -> bool:
    return Path.cwd() == CHECKOUT


@cache
def interpreter() -> tuple[str, ...]:
    """Return the `interpreter` argument of Pulumi's local commands, which runs start.sh."""
    lines = map(str.strip, START.read_text().splitlines())
    script = "\n".join(line for line in lines if line and not line.startswith("#"))
    return "/bin/sh", "-c", script, PROGRAM


def note_installation() -> None:
    """Write this Python's path to a cache file for local commands. Ignore write errors.

    The second line names a file of the package. If that file is gone, the cache is stale.
    """
    note = os.fsencode(f"{sys.executable}\n{START}\n")
    with suppress(OSError):  # then start.sh searches
        if NOTE.exists() and NOTE.read_bytes() == note:
            return
        NOTE.parent.mkdir(parents=True, exist_ok=True)
        NOTE.with_name(".gitignore").write_text("*\n")
        new = NOTE.with_suffix(f".{os.getpid()}")  # commands of another stack may read the note now
        new.write_bytes(note)
        new.replace(NOTE)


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
    """Create a Pulumi command resource that runs on this machine and logs only its stderr.

    With `remembers`, the command gets the output of its previous run in its environment.
    """
    note_installation()
    # In a checkout, released stacks have no interpreter and need none while the program runs. An
    # update would only run their guards and preflights again.
    ignored = ["interpreter"] if delete is None and _is_in_checkout() else None
    own_options = pulumi.ResourceOptions(delete_before_replace=True, ignore_changes=ignored)
    return command.local.Command(
        name,
        interpreter=list(interpreter()),
        create=create,
        update=update,
        delete=delete,
        stdin=stdin,
        triggers=list(triggers) if triggers else None,
        add_previous_output_in_env=remembers,
        logging=command.local.Logging.STDERR,
        **inputs,
        opts=pulumi.ResourceOptions.merge(opts, own_options),
    )


def required_stdout(resource: command.local.Command, title: str) -> pulumi.Output[str]:
    """Return a command's output. Raise RunError if Pulumi skipped it or continued after it failed.

    With an unknown value instead, the program would continue and overwrite the outputs that the
    next run needs.
    """

    def require_output(stdout: str | None) -> str:
        if stdout is None:
            raise messages.run_error(
                f"this run is not complete, because {title} failed or was skipped. "
                f"Follow the fixes of the other errors, then run {quoted_pulumi('up')} again, "
                "without --target"
            )
        return stdout

    return resource.stdout.apply(require_output)
