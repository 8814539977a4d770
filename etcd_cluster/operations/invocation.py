"""How a person starts this program. Messages use it to name a command."""

from pathlib import Path

from etcd_cluster.config.stack_names import typed_name

PROGRAM = "etcd-cluster"
IN_CHECKOUT = ".venv/bin/python -m operations"
COMMAND = IN_CHECKOUT if Path.cwd() == Path(__file__).resolve().parents[1] else PROGRAM


def command_line(words: str, stack: str) -> str:
    """A command with its options, as a person types it. `stack` may begin with the organisation and the project."""
    return f"{COMMAND} {words.strip()} --stack {typed_name(stack)}"
