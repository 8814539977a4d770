"""The arguments of a script, for the login shell on a host."""

import shlex


def quote_argument(argument: str) -> str:
    """`~/` is the home of the user who logs in."""
    if argument.startswith("~/"):
        return f'"$HOME"/{shlex.quote(argument[2:])}'
    return shlex.quote(argument)
