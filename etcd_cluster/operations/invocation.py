"""How a person starts this program. Messages use it to name a command, or a page of the manual."""

from collections.abc import Sequence
from contextvars import ContextVar
from typing import NamedTuple

from etcd_cluster.config.stack_names import typed_name

PROGRAM = "etcd-cluster"
CLUSTER_OPTION = "--cluster"


class AdviceSubject(NamedTuple):
    """What advice has to know about its cluster."""

    cluster: str = ""  # for --cluster; empty if its stack shows which cluster is meant
    is_in_program: bool = False  # its keys are arguments, and not in the file of the stack


# A command sets it when it has read its input. A Pulumi program can have several clusters, and
# sets it for the tasks of each. So no function that words advice has to pass it on.
SUBJECT = ContextVar("subject", default=AdviceSubject())  # noqa: B039  a tuple


def with_cluster_option(arguments: Sequence[str]) -> tuple[str, ...]:
    """The arguments of a command for the current subject."""
    cluster = SUBJECT.get().cluster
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
