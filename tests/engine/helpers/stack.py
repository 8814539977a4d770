"""A stack of this program in the lab. The tests use it through the command line, as users do."""

import json
import os
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from tests.engine.helpers import vault

PROJECT = Path(__file__).parents[3]
SECONDS = 900
RELEASED_PROGRAM = (".venv/bin/python", "-m", "operations")  # the checkout of a release has no `etcd-cluster`
CRASH = "stopped with an unexpected error"  # in place of a traceback


@dataclass(frozen=True)
class Run:
    """The exit code and the output of a command."""

    code: int
    text: str

    def __post_init__(self) -> None:
        assert CRASH not in self.text, self.text


def start_program(*arguments: str, checkout: Path = PROJECT, **options: Any) -> subprocess.Popen[str]:
    """Starts `etcd-cluster` in the lab, in a new process group. `options` replace those of Popen."""
    program = ("etcd-cluster",) if checkout == PROJECT else RELEASED_PROGRAM
    pipes: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    argv = [str(PROJECT / "lab/run"), *program, *arguments]
    return subprocess.Popen(argv, cwd=checkout, text=True, start_new_session=True, **(pipes | options))


def wait_for_end(process: subprocess.Popen[str], seconds: float = SECONDS) -> subprocess.CompletedProcess[str]:
    """The result of a process. A timeout or an interrupt kills the process."""
    try:
        output, errors = process.communicate(timeout=seconds)
    except BaseException:
        kill_tree(process)
        raise
    assert CRASH not in f"{output}{errors}", f"{output}{errors}"
    return subprocess.CompletedProcess(process.args, process.returncode, output, errors)


class Stack:
    """A stack with its own configuration."""

    def __init__(self, name: str, folder: Path, config: dict[str, Any], *, agent: Path | None = None) -> None:
        self.name, self.agent = name, agent
        self.program = PROJECT  # the checkout whose program runs
        self.timeout = SECONDS  # seconds, for one command
        self.file = folder / f"Pulumi.{name}.yaml"
        vault.start()
        self.file.write_text("{}")
        self.configure(config)
        # `pulumi stack init` writes the encrypted key into the folder of Pulumi.yaml.
        (folder / "Pulumi.yaml").write_text((PROJECT / "Pulumi.yaml").read_text())
        self.run("stack", "rm", "--force", "--yes", "--preserve-config")  # a killed test run may have left it
        self.pulumi("--cwd", str(folder), "stack", "init", name, "--secrets-provider", vault.PROVIDER)

    def configure(self, config: dict[str, Any]) -> None:
        """Sets these keys in the configuration file. Other keys stay the same."""
        written = yaml.safe_load(self.file.read_text())
        keys = written.get("config", {}) | {f"etcd-cluster:{key}": value for key, value in config.items()}
        self.file.write_text(yaml.safe_dump(written | {"config": keys}))

    def _argv(self, *arguments: str) -> list[str]:
        # The lab hides the SSH agent of the user who starts the tests. Only an agent of a test is visible.
        agent = ["env", f"SSH_AUTH_SOCK={self.agent}"] if self.agent else []
        return [str(PROJECT / "lab" / "run"), *agent, "pulumi", *arguments, "--non-interactive"]

    def environment(self) -> dict[str, str]:
        """The environment of commands for this stack."""
        return os.environ | {"STACK": self.name, "PULUMI_STACK": self.name, "PULUMI_OPTION_CONFIG_FILE": str(self.file)}

    def start(self, *arguments: str) -> subprocess.Popen[str]:
        """Starts a pulumi command in a new process group."""
        return subprocess.Popen(
            self._argv(*arguments),
            cwd=self.program,
            env=self.environment(),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )

    def run(self, *arguments: str) -> Run:
        """Runs a pulumi command. The command may fail."""
        done = wait_for_end(self.start(*arguments), self.timeout)
        return Run(done.returncode, done.stdout)

    def pulumi(self, *arguments: str) -> str:
        """The output of a pulumi command. The command must succeed."""
        done = self.run(*arguments)
        assert done.code == 0, done.text
        return done.text

    def in_terminal(self, command: str, *, ctrl_c_at: str = "") -> str:
        """All that a pulumi command writes to a terminal of 100 columns. The command may fail."""
        typed = f"stty cols 100 rows 30; exec lab/run pulumi {command} --color never"
        environment = self.environment() | {"TERM": "xterm", "PULUMI_DISABLE_CI_DETECTION": "true"}
        argv = ["timeout", str(SECONDS), "script", "--quiet", "--return", "--command", typed, "/dev/null"]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        process, screens = subprocess.Popen(argv, cwd=PROJECT, env=environment, text=True, **pipes), ""
        for line in process.stdout:
            screens += line
            if ctrl_c_at and ctrl_c_at in line:
                process.stdin.write("\x03")
                process.stdin.flush()
                ctrl_c_at = ""
        wait_for_end(process)
        return screens

    def set_key(self, path: str, value: str) -> None:
        """Sets one value in the configuration, with `pulumi config set`."""
        self.pulumi("config", "set", "--path", f"etcd-cluster:{path}", value)

    def secret(self, path: str, value: str) -> None:
        """Sets a secret in the configuration. The value is passed on standard input, not as an argument."""
        argv = self._argv("config", "set", "--secret", "--path", f"etcd-cluster:{path}")
        subprocess.run(argv, cwd=PROJECT, env=self.environment(), input=value, text=True, check=True)

    def up(self) -> str:
        """The output of `pulumi up`. The command must succeed."""
        return self.pulumi("up", "--yes", "--skip-preview")

    def planned_up(self) -> str:
        """The same with the plan that a preview has saved."""
        plan = str(self.file.with_name("plan.json"))
        self.pulumi("preview", "--save-plan", plan)
        return self.pulumi("up", "--yes", "--skip-preview", "--plan", plan)

    def failed_up(self) -> str:
        """The output of a `pulumi up` that must fail without a traceback."""
        done = self.run("up", "--yes", "--skip-preview")
        assert done.code != 0, done.text
        assert "Traceback" not in done.text, done.text
        return done.text

    def start_operation(self, *arguments: str, **variables: str) -> subprocess.Popen[str]:
        """Starts `etcd-cluster` for this stack, with these additional environment variables."""
        environment = self.environment() | variables
        return start_program(*arguments, "--stack", self.name, checkout=self.program, env=environment)

    def attempt_operation(self, *arguments: str, **variables: str) -> subprocess.CompletedProcess[str]:
        """Runs `etcd-cluster` for this stack. The command may fail."""
        return wait_for_end(self.start_operation(*arguments, **variables), self.timeout)

    def operation(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Runs `etcd-cluster` for this stack. The command must succeed."""
        done = self.attempt_operation(*arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        return done

    def output(self, name: str) -> Any:
        """One output of the stack."""
        return self.outputs()[name]

    def outputs(self) -> dict[str, Any]:
        """All outputs of the stack, with secrets."""
        decoded: dict[str, Any] = json.loads(self.pulumi("stack", "output", "--json", "--show-secrets"))
        return decoded

    def resources(self) -> list[dict[str, Any]]:
        """The resources in the state of the stack."""
        found: list[dict[str, Any]] = json.loads(self.pulumi("stack", "export"))["deployment"]["resources"]
        return found

    def urns(self) -> set[str]:
        return {one["urn"] for one in self.resources()}

    def remove(self) -> None:
        """Destroys all resources of the stack, then removes the stack."""
        self.pulumi("destroy", "--yes", "--skip-preview")
        self.pulumi("stack", "rm", "--yes", "--preserve-config")

    def forget(self) -> None:
        """Removes only the stack and its files on this machine. The machines are deleted later, with all their data."""
        self.pulumi("stack", "rm", "--force", "--yes", "--preserve-config")
        for folder in (".clients", ".recovery"):
            shutil.rmtree(PROJECT / folder / self.name, ignore_errors=True)


def kill_up_at(stack: Stack, text: str, times: int = 1) -> str:
    """Starts `pulumi up`, kills it after it has printed this text `times` times, and returns the output."""
    process, output = stack.start("up", "--yes", "--skip-preview"), ""
    assert process.stdout is not None
    for line in process.stdout:
        output += line
        if output.count(text) == times:
            break
    kill_tree(process)
    stack.run("cancel", "--yes")
    assert output.count(text) == times, output
    return output


def kill_tree(process: subprocess.Popen[str]) -> None:
    """Kills the process and all its descendants with SIGKILL, in any process group."""
    for pid in [process.pid, *descendants(process.pid)]:
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    process.wait()
    for pipe in filter(None, (process.stdout, process.stderr)):
        pipe.close()  # not read to its end: a new process of a plugin may keep the pipe open


def descendants(pid: int) -> Iterator[int]:
    """The process IDs of all children, their children, and so on."""
    with suppress(FileNotFoundError, ProcessLookupError):
        for task in Path(f"/proc/{pid}/task").iterdir():
            for child in (task / "children").read_text().split():
                yield int(child)
                yield from descendants(int(child))
