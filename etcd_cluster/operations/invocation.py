"""Formats `etcd-cluster` command lines and references to the manual for use in messages."""

from collections.abc import Callable, Sequence
from contextvars import ContextVar

from etcd_cluster.config.stack_names import typed_name

PROGRAM = "etcd-cluster"
CLUSTER_OPTION = "--cluster"

# The value of --cluster in suggested commands, kept here so that it need not be passed around.
# A command sets it after reading its input. A Pulumi program sets it for each cluster check.
SUBJECT = ContextVar("subject", default="")
# The command that the user typed, since a command that Pulumi starts cannot be rerun by hand.
# It is a function because finding out is slow, and most runs print no advice.
TYPED_COMMAND: ContextVar[Callable[[], str]] = ContextVar("typed", default=lambda: "the command")


def typed_command() -> str:
    """Return the name of the user's command, for a message of the form "run ... again"."""
    return TYPED_COMMAND.get()()


def with_cluster_option(arguments: Sequence[str]) -> tuple[str, ...]:
    """Append `--cluster NAME` if a current cluster is set and the arguments lack that option."""
    cluster = SUBJECT.get()
    if not cluster or CLUSTER_OPTION in arguments:
        return tuple(arguments)
    return (*arguments, CLUSTER_OPTION, cluster)


def command_line(arguments: str, stack: str) -> str:
    """Return the `etcd-cluster` command line that a user would type for this stack.

    `stack` may start with the organization and the project.
    """
    words = with_cluster_option(arguments.strip().split(" "))
    return f"{PROGRAM} {' '.join(words)} --stack {typed_name(stack)}"


def manual_page(topic: str) -> str:
    """Return the quoted command that prints docs/TOPIC.md."""
    return f"'{PROGRAM} help {topic}'"
