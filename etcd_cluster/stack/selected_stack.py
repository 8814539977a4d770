"""Finds the default stack for a command that is run in a terminal without --stack."""

import os

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.common.stack_names import typed_name
from etcd_cluster.common.text_layout import with_commands

# In Pulumi Cloud, the short name would mean a stack in the default organization of the user.
SHOW_NAME = ("stack", "--show-name", "--fully-qualify-stack-names")
VARIABLE = "PULUMI_STACK"  # Pulumi prefers it to the stack of `pulumi stack select`
NAME_IT = "name the stack with --stack NAME"


def read_selected_stack() -> str:
    """Return the stack that `pulumi` would use here. Raise OperationError if there is none."""
    # Slow to import, and the commands of `pulumi up` do not need it.
    from etcd_cluster.stack.pulumi_cli import run_pulumi  # noqa: PLC0415

    pulumi = run_pulumi(*SHOW_NAME)
    if pulumi.returncode == 0:
        return typed_name(pulumi.stdout.strip())
    if "no stack selected" not in pulumi.stderr:
        from etcd_cluster.stack.unreadable import unreadable_error  # noqa: PLC0415

        raise unreadable_error("the selected stack", pulumi.stderr)
    if VARIABLE in os.environ:  # Pulumi prints the same error if this names an unknown stack
        raise InvalidInputError(
            f"{VARIABLE} is '{os.environ[VARIABLE]}', which is not a stack of this project.\n"
            f"Correct or unset {VARIABLE}, or {NAME_IT}"
        )
    lead = f"no stack is selected.\nEither {NAME_IT}, or run in the project directory"
    raise InvalidInputError(with_commands(lead, "pulumi stack select"))
