"""Explains why a login that sshd accepted gets no root shell, and how to fix that. Pure."""

import re

from etcd_cluster.advice.errors import UnreachableError

NEEDS_PASSWORD = (
    "cannot use sudo without a password: "  # noqa: S105
    "allow this in sudoers (NOPASSWD: ALL), {}, or log in as root"
)
NO_SUDO = NEEDS_PASSWORD.format("set the secret ssh.sudo_password")
NO_SHELL = "gets no shell: check the login shell of this user"
NOT_IN_SUDOERS = "cannot use sudo: allow all commands in sudoers, or log in as root"
PROBLEMS = {  # by a pattern in the login's output
    "Please login as the user": "may not log in to this cloud image: use the user that it names",
    "[Pp]assword ((has|is) expired|change required)": (
        "has an expired password: change it on the host"
    ),
    "account is currently not available": NO_SHELL,
    "sudo: (command )?not found|not found: sudo": "has no sudo: install sudo, or log in as root",
    "bash: (command )?not found|not found: bash": "has no bash: install bash",
    "must have a tty": "cannot use sudo without a terminal: turn off requiretty in sudoers",
}


class PasswordNeededError(UnreachableError):
    """sudo needs a password, and none is set. `output` is what the login printed."""

    def __init__(self, name: str, user: str, output: str) -> None:
        super().__init__(name, no_shell_reason(user, output, NO_SUDO), refused=True)
        self.output = output


class WrongPasswordError(UnreachableError):
    """sudo rejects the password. `file` records that on this machine."""

    def __init__(self, name: str, reason: str, file: str) -> None:
        super().__init__(name, reason, refused=True)
        self.file = file


def no_shell_error(name: str, user: str, output: str) -> UnreachableError:
    """Return the error for a login that printed `output` instead of starting a root shell."""
    if user != "root" and not any(re.search(pattern, output) for pattern in PROBLEMS):
        return PasswordNeededError(name, user, output)
    return UnreachableError(name, no_shell_reason(user, output, NO_SHELL), refused=True)


def no_shell_reason(user: str, output: str, otherwise: str) -> str:
    """Explain from the login's `output` why `user` got no root shell, or else use `otherwise`."""
    problems = (problem for pattern, problem in PROBLEMS.items() if re.search(pattern, output))
    return f"the user {user} {next(problems, otherwise)} (output: {output or 'none'})"
