"""Rolls broken file sets out to a running cluster, with the command that `pulumi up` uses for the rollout."""

import json
import re
import shlex
import subprocess
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any

from etcd_cluster.common.copies import copy_with
from etcd_cluster.stack.clusters import choose_cluster
from etcd_cluster.stack.export import require_desired
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import exported_resources
from tests.engine.conftest import Machines
from tests.engine.helpers.stack import Stack, start_program, wait_for_end

DesiredState = dict[str, Any]
Change = str | Callable[[str], str]  # shell commands, or a function that returns them for the address of a member
DROP_INS = "/run/systemd/system/etcd.service.d"
STORES = {"release": "releases", "settings": "settings", "credentials": "credentials"}


def overwrite(files: dict[str, str]) -> str:
    """Shell commands that overwrite these files. The owners of the files stay the same."""
    return " && ".join(f"printf %s {shlex.quote(content)} >{name}" for name, content in files.items())


@dataclass(frozen=True)
class Breakable:
    """A running cluster, its stack and its machines."""

    stack: Stack
    machines: Machines

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the members."""
        return tuple(machine["name"] for machine in self.machines.machines)

    def exported(self) -> dict[str, Any]:
        """The state of the stack, with secrets."""
        state: dict[str, Any] = json.loads(self.stack.pulumi("stack", "export", "--show-secrets"))
        return state

    def desired(self, *, step: float) -> DesiredState:
        """The desired state that the stack recorded, with `step` as limits.step in seconds."""
        cluster = choose_cluster(self.stack.name, exported_resources(self.exported()), "")
        state = copy_with(require_desired(self.stack.name, cluster), known_cluster="")
        return _with_keys(state, self.machines.key) | {"limits": {"step": step}}

    def with_changed_copy(
        self, desired: DesiredState, part: str, name: str, change: Change, *, restarts: bool = False
    ) -> DesiredState:
        """The same desired state with another file set: a changed copy of one part of the current file set."""
        store = f"/opt/etcd/{STORES[part]}"
        members = []
        for member in desired["members"]:
            current = f"{store}/{member['revision'][part]}"
            copy = f"rm -rf {store}/{name} && cp -a {current} {store}/{name} && cd {store}/{name}"
            commands = change if isinstance(change, str) else change(member["address"])
            self.machines.run(member["name"], f"{copy} && {commands}")
            file_set = member["revision"] | {part: name} | ({"restart": name} if restarts else {})
            members.append(member | {"revision": file_set})
        return desired | {"members": members}

    def with_credentials(
        self, desired: DesiredState, name: str, files: Callable[[str], dict[str, str]], *, restarts: bool = False
    ) -> DesiredState:
        """The same desired state with other credentials. `files` returns the changed files for an address."""
        return self.with_changed_copy(
            desired, "credentials", name, lambda address: overwrite(files(address)), restarts=restarts
        )

    def drop_in(self, name: str, text: str) -> None:
        """Writes a drop-in for the unit of this member. An empty text deletes the drop-in."""
        write = f"mkdir -p {DROP_INS} && printf '{text}' >{DROP_INS}/fault.conf" if text else f"rm -r {DROP_INS}"
        self.machines.run(name, f"{write} && systemctl daemon-reload")

    def start(self, desired: DesiredState) -> subprocess.Popen[str]:
        """Starts the rollout of this desired state."""
        process = start_program("converge", stdin=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert process.stdin is not None
        process.stdin.write(json.dumps(desired))
        process.stdin.close()
        process.stdin = None
        return process

    def first_restarted(self, run: subprocess.Popen[str]) -> str:
        """Waits until a running rollout has restarted its first member, and returns the name of this member."""
        before = self.starts()
        assert run.stdout is not None
        for line in run.stdout:
            if rolled := re.search(r"\ds  restart (m\d)", line):
                name = rolled.group(1)
                while run.poll() is None:
                    if self.starts([name])[name] not in {"", before[name]}:
                        return name
        raise AssertionError("the rollout restarted no member")

    def converge(self, desired: DesiredState) -> tuple[int, str]:
        """The exit code and the output of the rollout."""
        done = wait_for_end(self.start(desired), 300)
        return done.returncode, done.stdout

    def starts(self, names: Iterable[str] = ()) -> dict[str, str]:
        """The invocation ID of etcd on each member. Every start of etcd has another ID."""
        command = "systemctl show -p InvocationID --value etcd"
        return {name: self.machines.run(name, command).strip() for name in names or self.names}

    def current(self) -> dict[str, str]:
        """The file set that each member uses at its next start."""
        return {name: self.machines.run(name, "readlink /opt/etcd/current").strip() for name in self.names}


def _with_keys(desired: Desired, key: str) -> DesiredState:
    """The desired state with SSH keys, as `pulumi up` passes it to the rollout."""
    state: dict[str, Any] = desired.model_dump(mode="json", exclude_defaults=True)
    for member in state["members"]:
        member["host"]["private_key"] = key
    return state
