"""The hosts, the stack and the client of a walk. Every command runs here, and the first three laws are checked."""

import json
import re
import subprocess
import time
from collections.abc import Callable
from copy import deepcopy
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from tests.engine.helpers.stack import CRASH, PROJECT, Stack, kill_tree
from tests.soak.client import Client
from tests.soak.findings import FindingError
from tests.soak.hosts import Hosts, contents

UP = ("pulumi", "up")
REFUSED = 3  # exit code
SECONDS = 600  # for a command
ELECTION = 12  # seconds after a fault in which a cluster with quorum serves again
PATIENCE = 45  # seconds until the client must write
CHANGED_RESOURCES = re.compile(r"^ +[-+~]+ ?\d+ (created|updated|deleted|replaced)", re.MULTILINE)
NOT_CHECKED = re.compile("was not checked|were not checked|were skipped")  # warnings of a `pulumi up` that succeeds


@dataclass(frozen=True)
class Outcome:
    """A command and its result."""

    command: tuple[str, ...]
    code: int | None  # None: it was killed
    output: str
    errors: str

    @property
    def text(self) -> str:
        return self.errors + self.output

    @property
    def json(self) -> dict[str, Any]:
        return json.loads(self.output) if self.output.startswith("{") else {}

    @property
    def changed_nothing(self) -> bool:
        """Whether this is a refusal. `pulumi up` can also be refused after it has changed some resources."""
        if self.command[0] != "pulumi":
            return self.code == REFUSED and "plan: " not in self.errors
        began = CHANGED_RESOURCES.search(self.text) or "plan: " in self.text
        return bool(self.code) and ("another stack" in self.text or (" was refused" in self.text and not began))

    @property
    def claims_health(self) -> bool:
        """Whether a client must be able to write now, whatever the command has warned of."""
        is_claim = self.command == UP or self.command[0] in {"status", "converge", "restore"}
        return self.code == 0 and is_claim and (self.command == UP or self.json.get("healthy", True))


class Site:
    """Everything that an administrator has."""

    def __init__(self, hosts: Hosts, folder: Path, config: dict[str, Any], say: Callable[[str, str], None]) -> None:
        self.hosts, self.folder, self.config, self.say = hosts, folder, config, say
        self.applied = deepcopy(config)  # of the last `pulumi up` that succeeded
        self.settled = deepcopy(config)  # when the cluster was last healthy
        self.known_members: dict[str, Any] = {}  # also removed ones, each as the last `pulumi up` with it had it
        self.is_applied = False  # whether the last `pulumi up` succeeded
        self.holders: set[str] = set()  # members whose data no event has touched since the cluster was healthy
        self.backups: list[str] = []
        self.last: Outcome | None = None
        self.restores = ""  # their output since the cluster was healthy
        self.is_moving = False  # to a new stack. The client gets its files when the data are there
        self.stack = self.new_stack()
        self.client = Client(folder / "client", [machine["address"] for machine in hosts.machines.machines])
        self._serves: bool | None = False  # None: not known since a fault

    @property
    def members(self) -> dict[str, dict[str, Any]]:
        members: dict[str, dict[str, Any]] = self.config["members"]
        return members

    @property
    def spare(self) -> set[str]:
        """The names that no member has or had in this round."""
        return set(self.hosts.names).difference(self.members, self.applied["members"], self.settled["members"])

    @property
    def local(self) -> list[Path]:
        return [PROJECT / folder / self.stack.name for folder in (".clients", ".recovery")]

    def new_stack(self) -> Stack:
        """Deletes the state, if there is one."""
        stack = Stack(f"soak-{self.hosts.machines.name}", self.folder, {})
        stack.secret("ssh.private_key", self.hosts.machines.key)
        return stack

    def set_backup_password(self, password: str) -> None:
        self._write_configuration()
        self.stack.secret("backup.password", password)
        self.config["backup"] = yaml.safe_load(self.stack.file.read_text())["config"]["etcd-cluster:backup"]

    def disturbed(self, *, serves: bool | None = None) -> None:
        """Call this after a change of a host that no command has made. A known outage saves the wait for a write."""
        self._serves = serves

    def run(self, *command: str, kill_at: Callable[[str], bool] = lambda _: False) -> Outcome:
        """Runs `pulumi`, or else a command of the program. Kills it when `kill_at` is true for its output so far."""
        served = self.client.is_served(ELECTION) if self._serves is None else self._serves
        places = [*self.hosts.places(), *self.local]
        before = contents(places)
        self._write_configuration()
        self.last = done = self._run(command, kill_at)
        self.say(f"    $ {' '.join(command)}: {'killed' if done.code is None else f'exit {done.code}'}", done.text)
        self._remember(done)
        if "Traceback (most recent" in done.text or CRASH in done.text:
            raise FindingError("a command printed a traceback")
        if done.changed_nothing and (changed := before.items() ^ contents(places).items()):
            raise FindingError(f"law 1: a refusal changed {', '.join(sorted(dict(changed)))}")
        self._check_client(done, served=served)
        return done

    def remove(self) -> None:
        self.client.stop()
        self.stack.run("cancel", "--yes")
        self.stack.forget()

    def _remember(self, done: Outcome) -> None:
        if done.command == UP:
            self.known_members |= deepcopy(self.members)
            self.is_applied = done.claims_health and not NOT_CHECKED.search(done.text)
            self.applied = deepcopy(self.config) if self.is_applied else self.applied
        if done.command[0] == "restore":
            self.restores += done.text
            self.is_moving &= done.code != 0
        if not self.is_moving:
            self.client.take_files(self.local[0] / "admin")

    def _check_client(self, done: Outcome, *, served: bool) -> None:
        closes_ports = done.command[0] == "restore" and done.code is None
        if self.is_moving or closes_ports:
            self._serves = None
        elif not (served or done.claims_health):
            self._serves = False if done.command[0] in {"status", "plan"} else None
        elif self.client.is_served(PATIENCE):
            self._serves = True
        elif done.claims_health:
            raise FindingError("law 2: the command succeeded, but the client cannot write")
        else:
            raise FindingError("law 3: the client could write before the command, and cannot write after it")

    def _write_configuration(self) -> None:
        written = yaml.safe_load(self.stack.file.read_text())
        keys = {f"etcd-cluster:{key}": value for key, value in self.config.items()}
        keys["etcd-cluster:ssh"] = written["config"]["etcd-cluster:ssh"]
        self.stack.file.write_text(yaml.safe_dump(written | {"config": deepcopy(keys)}))

    def _argv(self, command: tuple[str, ...]) -> list[str]:
        if command[0] == "pulumi":
            unattended = ["--yes", "--skip-preview", "--suppress-outputs"] * (command[1] in {"up", "destroy"})
            return [*command, *unattended, "--non-interactive"]
        agreed = ["--yes"] * (command[0] == "restore")
        return ["etcd-cluster", *command, *agreed, "--json", "--stack", self.stack.name]

    def _run(self, command: tuple[str, ...], kill_at: Callable[[str], bool]) -> Outcome:
        output, errors = self.folder / "output", self.folder / "errors"
        with output.open("w") as to_output, errors.open("w") as to_errors:
            process = subprocess.Popen(
                [PROJECT / "lab/run", *self._argv(command)],
                cwd=PROJECT,
                env=self.stack.environment() | {"COLUMNS": "4000"},  # `ways_in` reads lines that are not wrapped
                stdin=subprocess.DEVNULL,
                stdout=to_output,
                stderr=to_errors,
                text=True,
                start_new_session=True,
            )
        end = time.monotonic() + SECONDS
        try:
            while process.poll() is None and time.monotonic() < end:
                if kill_at(errors.read_text() + output.read_text()):
                    break
                time.sleep(0.2)
        finally:
            if (code := process.poll()) is None:
                kill_tree(process)
        done = Outcome(command, code, output.read_text(), errors.read_text())
        if code is None and time.monotonic() >= end:
            self.say(f"    $ {' '.join(command)}", done.text)
            raise FindingError(f"a command did not end within {SECONDS} s")
        if code is None:
            self.hosts.wait_for_scripts()
        if code is None and command[0] == "pulumi":
            self.stack.run("cancel", "--yes")  # Pulumi itself asks for this
        return done
