"""How a person starts this program. Messages use it to name a command, or a page of the manual."""

from collections.abc import Callable, Sequence
from contextvars import ContextVar

from etcd_cluster.config.stack_names import typed_name

PROGRAM = "etcd-cluster"
CLUSTER_OPTION = "--cluster"

# The value of --cluster in advice, so that no function that words advice has to pass it on.
# A command sets it when it has read its input, and a Pulumi program for each check of a cluster.
SUBJECT = ContextVar("subject", default="")
# What a person has typed. Nobody has typed a command that Pulumi starts, so nobody can run that one
# again. It is a function because the answer takes time, and most runs print no advice.
TYPED_COMMAND: ContextVar[Callable[[], str]] = ContextVar("typed", default=lambda: "the command")


def typed_command() -> str:
    """The words between "run" and "again"."""
    return TYPED_COMMAND.get()()


def with_cluster_option(arguments: Sequence[str]) -> tuple[str, ...]:
    """The arguments of a command for the current subject."""
    cluster = SUBJECT.get()
    if not cluster or CLUSTER_OPTION in arguments:
        return tuple(arguments)
    return (*arguments, CLUSTER_OPTION, cluster)


def command_line(arguments: str, stack: str) -> str:
    """A command with its options, as a person types it.

    `stack` may begin with the organisation and the project.
    """
    words = with_cluster_option(arguments.strip().split(" "))
    return f"{PROGRAM} {' '.join(words)} --stack {typed_name(stack)}"


def manual_page(topic: str) -> str:
    """The command that prints docs/TOPIC.md, in quotes."""
    return f"'{PROGRAM} help {topic}'"
