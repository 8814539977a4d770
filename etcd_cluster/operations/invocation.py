"""How a person starts this program. Messages use it to name a command, or a page of the manual."""

from etcd_cluster.config.stack_names import typed_name

PROGRAM = "etcd-cluster"


def command_line(arguments: str, stack: str) -> str:
    """A command with its options, as a person types it.

    `stack` may begin with the organisation and the project.
    """
    return f"{PROGRAM} {arguments.strip()} --stack {typed_name(stack)}"


def manual_page(topic: str) -> str:
    """The command that prints docs/TOPIC.md, in quotes."""
    return f"'{PROGRAM} help {topic}'"
