"""Asks for what libvirt does not know. Without a terminal, it reports which options to pass."""

from argparse import ArgumentTypeError
from collections.abc import Callable, Sequence

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.project.init.request import InitRequest
from etcd_cluster.project.init.terminal import ask, tell


def can_ask(request: InitRequest) -> bool:
    """Return whether `init` may prompt: there is a terminal, and --yes is not given."""
    return is_terminal() and not request.yes


def choose_one(
    subject: str, option: str, choices: Sequence[str], request: InitRequest, hint: str = ""
) -> str:
    """Return the only entry of `choices`, or else ask the user to name the `subject`.

    If no prompt is allowed, raise InvalidInputError that advises the command-line `option`.
    """
    if len(choices) == 1:
        return choices[0]
    found = f"libvirt shows {', '.join(choices) or 'none that fits'}. {hint}".strip()
    if not can_ask(request):
        raise InvalidInputError(f"name {subject} with {option} NAME.\n{found}")
    tell(found)
    while not (answer := ask(f"Name {subject}:")):
        continue
    return answer


def ask_until_valid[T](question: str, parse: Callable[[str], T]) -> T:
    """Repeat the question until `parse` accepts the answer, and return the parsed value."""
    while True:
        try:
            return parse(ask(question))
        except ArgumentTypeError as error:
            tell(f"{error}.")
