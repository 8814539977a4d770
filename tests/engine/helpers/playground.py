"""The hosts of examples/playground in the network of the lab. The commands are those of its README."""

import re
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.engine.conftest import PROJECT, lab

EXAMPLE = PROJECT / "examples/playground"
README = (EXAMPLE / "README.md").read_text()
START, SWITCH_OFF, DELETE = re.findall(r"```sh\n(.*?)```", README, re.DOTALL)
LOGINS = dict(re.findall(r"\| `(root@.*)` \| `(.*)` \|", README))  # by the words of the tutorial
PORTS = range(2201, 2206)


@dataclass(frozen=True)
class Playground:
    """A copy of the example in the home directory of its user."""

    home: Path

    def run(self, commands: str) -> str:
        """The output of commands that must succeed. The tests are root already."""
        enter = f"export HOME={shlex.quote(str(self.home))}; cd ~/playground"
        return lab("run", "bash", "-ec", f"{enter}\n{commands.replace('sudo ', '')}")

    def trust_hosts(self) -> None:
        """Waits until the hosts have booted, and records their keys: a test has no terminal for the question."""
        for port in PORTS:
            scan = f"ssh-keyscan -t ed25519 -p {port} 127.0.0.1 >>~/.ssh/known_hosts"
            self.run(f"timeout 120 bash -c 'until {scan}; do sleep 0.5; done'")


@contextmanager
def started_playground(home: Path) -> Iterator[Playground]:
    """The running hosts of a user with a new SSH key."""
    base = lab("podman").strip()
    shutil.copytree(EXAMPLE, home / "playground")
    (home / ".ssh").mkdir()
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home / ".ssh/id_ed25519"], check=True)
    playground = Playground(home)
    playground.run(DELETE)  # after a test that was killed
    try:
        playground.run(START.replace("podman build", f"podman build --build-arg BASE={base}"))
        playground.trust_hosts()
        yield playground
    finally:
        playground.run(DELETE)
