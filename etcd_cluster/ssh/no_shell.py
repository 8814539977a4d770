"""Explains why a login that sshd accepted gets no root shell, if its output shows that. Pure."""

import re

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.advice.failure import Failure
from etcd_cluster.ssh.errors import Stage

PASSWORD_REQUIRED = re.compile("a password is required|interactive authentication is required")
ALLOW_SUDO = "Allow this in sudoers (NOPASSWD: ALL), {}, or log in as root"
# A pattern in the login's output, the user's problem, and the advice.
CAUSES = (
    (
        "Please login as the user",
        "may not log in to this cloud image",
        "Use the user that it names",
    ),
    ("[Pp]assword ((has|is) expired|change required)", "has an expired password", "Change it"),
    ("account is currently not available", "gets no shell", "Give this user a login shell"),
    ("sudo: (command )?not found|not found: sudo", "has no sudo", "Install it, or log in as root"),
    ("bash: (command )?not found|not found: bash", "has no bash", "Install bash"),
    ("must have a tty", "cannot use sudo without a terminal", "Turn off requiretty in sudoers"),
    (
        "(not|NOT) in (the )?sudoers|not allowed to|may not run|can't do that",
        "cannot use sudo",
        "Allow all commands in sudoers, or log in as root",
    ),
)


class PasswordNeededError(UnreachableError):
    """sudo needs a password, and none is set."""


class WrongPasswordError(UnreachableError):
    """sudo rejects the password. `file` records that on this machine."""

    def __init__(self, failure: Failure, file: str) -> None:
        super().__init__(failure.machine, failure, refused=True)
        self.file = file


def no_shell_error(name: str, user: str, output: str, code: int | None = None) -> UnreachableError:
    """Return the error for a login that printed `output` instead of starting a root shell."""
    if PASSWORD_REQUIRED.search(output):
        problem = f"the user {user} cannot use sudo without a password"
        advice = ALLOW_SUDO.format("set the secret ssh.sudo_password")
        failure = Failure(name, Stage.SHELL, problem, output, advice=advice)
        return PasswordNeededError(name, failure, refused=True)
    failure = known_failure(name, user, output) or Failure(name, Stage.SHELL, "", output, code)
    return UnreachableError(name, failure, refused=True)


def known_failure(name: str, user: str, output: str) -> Failure | None:
    """Return the failure with its cause, if `output` matches one of CAUSES."""
    for pattern, problem, advice in CAUSES:
        if re.search(pattern, output):
            return Failure(name, Stage.SHELL, f"the user {user} {problem}", output, advice=advice)
    return None
