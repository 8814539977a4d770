"""Builds the scripts that run on hosts: a file from scripts/, preceded by quoted variables."""

import os
import shlex
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path

from etcd_cluster.etcd import paths
from etcd_cluster.shell import library

FOLDER = Path(__file__).parent / "scripts"

# Lock files on a host.
LOCK = "/run/etcd-operations.lock"  # locked while a script changes the host
HELD = "/run/etcd-operations.held"  # locked for a whole run; the file has the signature of the run
MAINTENANCE = "/run/etcd-maintenance.lock"  # locked during a backup, a drill or a defragmentation

PLACES = {
    "ROOT": str(paths.ROOT),
    "UNIT": str(paths.UNIT),
    "FIREWALL_UNIT": str(paths.FIREWALL_UNIT),
    "AFTER_FLUSH": str(paths.AFTER_FLUSH),
    "WRAPPER": str(paths.WRAPPER),
    "TIME_SOURCES": str(paths.TIME_SOURCES),
    "HOSTS": str(paths.HOSTS),
    "LOCK": LOCK,
    "HELD": HELD,
    "MAINTENANCE": MAINTENANCE,
    "RUN": "",
}
# The first line on both outputs: anything before it is from the login or sudo.
BEGUN = "etcd-cluster: begun\n"
# The last line of each run of a repeated script. No output of a script can contain it.
ENDED = f"etcd-cluster: ended {os.urandom(8).hex()}\n"
IDLE_SECONDS = 60  # how long the shell of a repeated script waits for the next request
CHANGED = 65  # exit code: the host has changed after the step was planned
LOCKED = 75  # exit code: another run changes the host


@dataclass(frozen=True)
class Script:
    """A script to run on a host, and its variables."""

    name: str  # the file name without .sh, which is unique across all script directories
    values: dict[str, str] = field(default_factory=dict)
    # If set, the shell stays open and reruns the script on request. The script must read no input.
    is_repeated: bool = False

    def with_signature(self, run: str, seconds: float) -> Script:
        """Return a copy in which the variable RUN is `run`, the signature of the current run.

        A script that calls the shell function `lock` then fails if another run has locked the host
        in the meantime. It continues if no run has locked the host since its last boot. After
        `seconds`, the next script that needs the lock may kill it.
        """
        return replace(self, values={**self.values, "RUN": run, "TIME_LIMIT": f"{seconds:.0f}"})

    @property
    def text(self) -> str:
        """The text for a shell: the variables as quoted assignments, then the script.

        The braces make the shell read the whole text before it runs anything. So a broken
        connection cannot run half a script, and no program in the script can read the rest of it.
        Later input arrives on descriptor 3.
        """
        assignments = _assignments({**PLACES, **self.values})
        script = library.script_text("for_commands", _script_files(FOLDER)[self.name])
        return "\n".join(["{", *assignments, script, "} 3<&0 </dev/null", ""])

    @property
    def shell_input(self) -> str:
        """The text to send to `bash -s`: it prints the start marker BEGUN and runs the script.

        `head` reads the script, because a shell reads a pipe byte by byte, which took a quarter of
        the CPU time for observing a host. The script runs in a new shell, because `bash -s` 5.2
        crashes if `eval` redirects its input.
        """
        begin = f"echo '{BEGUN.strip()}'"
        body = self._loop if self.is_repeated else f"{begin}\n{self.text}"
        text = f"{begin} >&2\n{body}"
        return f"""exec bash --norc -c 'eval "$(head -c {len(text.encode())})"'\n{text}"""

    @property
    def _loop(self) -> str:
        """The script in a request loop. Each run uses a subshell, so no variables carry over."""
        marks = _assignments({"BEGUN": BEGUN, "ENDED": ENDED, "IDLE_SECONDS": str(IDLE_SECONDS)})
        return "\n".join([*marks, "run_once() (", self.text, ")", library.script_text("repeat")])


def _assignments(variables: dict[str, str]) -> list[str]:
    return [f"{name}={shlex.quote(value)}" for name, value in variables.items()]


@cache
def _script_files(folder: Path) -> dict[str, Path]:
    return {file.stem: file for file in folder.rglob("*.sh")}
