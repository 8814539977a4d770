"""The arguments of a script, for the login shell on a host."""

import shlex


def quote_argument(argument: str, home: str = '"$HOME"/') -> str:
    """`~/` is the home of the user who logs in. The shell has it in `home`."""
    if argument.startswith("~/"):
        return home + (shlex.quote(argument[2:]) if argument[2:] else "")
    return shlex.quote(argument)
