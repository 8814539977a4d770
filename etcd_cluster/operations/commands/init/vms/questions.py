"""Asks for what libvirt does not know. Without a terminal, it names the options."""

from argparse import ArgumentTypeError
from collections.abc import Callable, Sequence
from typing import TypeVar

from etcd_cluster.operations.commands.init.request import InitRequest
from etcd_cluster.operations.commands.init.terminal import ask, tell
from etcd_cluster.operations.commands.shared.selected_stack import is_terminal
from etcd_cluster.operations.errors import InvalidInputError

T = TypeVar("T")


def can_ask(request: InitRequest) -> bool:
    """Whether a person answers."""
    return is_terminal() and not request.yes


def choose_one(
    subject: str, option: str, choices: Sequence[str], request: InitRequest, hint: str = ""
) -> str:
    """The only choice, or else the name that the user types."""
    if len(choices) == 1:
        return choices[0]
    found = f"libvirt shows {', '.join(choices) or 'none that fits'}. {hint}".strip()
    if not can_ask(request):
        raise InvalidInputError(f"name {subject} with {option} NAME.\n{found}")
    tell(found)
    while not (answer := ask(f"Name {subject}:")):
        continue
    return answer


def ask_until_valid(question: str, parse: Callable[[str], T]) -> T:
    """The first answer that is valid as the value of an option."""
    while True:
        try:
            return parse(ask(question))
        except ArgumentTypeError as error:
            tell(f"{error}.")
