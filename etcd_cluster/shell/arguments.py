"""Quotes script arguments for the login shell on a host."""

import shlex


def quote_argument(argument: str, home: str = '"$HOME"/') -> str:
    """Quote an argument for the shell, replacing a leading `~/` with the expression `home`."""
    if argument.startswith("~/"):
        return home + (shlex.quote(argument[2:]) if argument[2:] else "")
    return shlex.quote(argument)
