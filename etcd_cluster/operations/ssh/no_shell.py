"""Explains why a login that sshd accepted gets no root shell, and how to fix that. Pure."""

import re

NEEDS_PASSWORD = "cannot use sudo without a password"  # noqa: S105
SET_PASSWORD = "set the secret ssh.sudo_password"  # noqa: S105
NO_SUDO = (
    f"{NEEDS_PASSWORD}: allow this in sudoers (NOPASSWD: ALL), {SET_PASSWORD}, or log in as root"
)
NO_SHELL = "gets no shell: check the login shell of this user"
NOT_IN_SUDOERS = "cannot use sudo: allow all commands in sudoers, or log in as root"
PROBLEMS = {  # by a pattern in the login's output
    "Please login as the user": "may not log in to this cloud image: use the user that it names",
    "[Pp]assword (has expired|change required)": "has an expired password: change it on the host",
    "account is currently not available": NO_SHELL,
    "sudo: (command )?not found|not found: sudo": "has no sudo: install sudo, or log in as root",
    "bash: (command )?not found|not found: bash": "has no bash: install bash",
    "must have a tty": "cannot use sudo without a terminal: turn off requiretty in sudoers",
}


def no_shell_reason(user: str, output: str, otherwise: str) -> str:
    """Return the cause and its fix. `otherwise` is used if the output shows no known cause."""
    problems = (problem for pattern, problem in PROBLEMS.items() if re.search(pattern, output))
    return f"the user {user} {next(problems, otherwise)} (output: {output or 'none'})"
