"""The evidence of a failed connection or program, and the one function that prints it."""

from dataclasses import dataclass

from etcd_cluster.common.text_layout import escape_controls, with_period
from etcd_cluster.common.urls import hide_secrets_in_text

OUTPUT_LENGTH = 1200  # characters of the other side's output that are shown
THIS_MACHINE = "this machine"


@dataclass(frozen=True)
class Failure:
    """How far something got that we ran or connected to, and what the other side answered.

    CRITICAL: set `problem` and `advice` only to what the evidence shows. Users act on a guess.
    """

    machine: str  # the one that failed, which can be on the way to a host
    stage: str  # such as "the SSH login"
    problem: str = ""  # in our words, or in those of the operating system
    output: str = ""  # in the words of the other side
    code: int | None = None  # the exit code
    command: str = ""  # the one that failed within a script, with its variables not expanded
    advice: str = ""

    def text(self, subject: str) -> str:
        """Return the failure as part of a message about the machine `subject`."""
        place = "" if self.machine == subject else f" on {self.machine}"
        code = "" if self.code is None else f" (exit code {self.code})"
        return f"{self.stage} failed{place}{code}: {self.evidence}"

    @property
    def evidence(self) -> str:
        """The problem, the output, the command and the advice, without machine and stage."""
        output = bounded_output(self.output)
        text = self.problem or output or "no error output"
        if self.problem and output:
            text += f" (output: {' '.join(output.split())})"
        if self.command:
            text += f" (command: {self.command})"
        return f"{with_period(text)} {self.advice}" if self.advice else text


def bounded_output(output: str) -> str:
    """Return the end of a program's output, without control characters and secrets in URLs."""
    return escape_controls(hide_secrets_in_text(output).strip()[-OUTPUT_LENGTH:])
