"""`etcd-cluster` asks for the passphrase, and has a fix for each usual error of the real pulumi."""

import json
import os
import pty
import re
import select
import signal
import subprocess
import termios
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import psutil
import pytest
from pydantic_core import to_jsonable_python

from tests.cli.calls import PROGRAM
from tests.components.stacks import RELEASE, existing
from tests.helpers.desired_states import desired
from tests.toolchain.cloud import Cloud
from tests.toolchain.ssh import closed_port
from tests.toolchain.stack import SECONDS, Stack

PASSPHRASE = "größer $than 'one' word"
FILE = "PULUMI_CONFIG_PASSPHRASE_FILE"
PROMPT = "Passphrase of the stack test: "
EDITS = "pending configuration edits: "
SECRET = {"4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270"}  # Pulumi's signature


@pytest.fixture(scope="module")
def locked(binaries: Path, tmp_path_factory: pytest.TempPathFactory) -> Stack:
    """A stack with secrets in its state and its configuration. Its only member is unreachable, and m2 is an edit."""
    stack = Stack(binaries, tmp_path_factory.mktemp("locked"))
    stack.run("stack", "rm", "--yes", "test")
    Path(stack.environment[FILE]).write_text(PASSPHRASE)
    stack.run("stack", "init", "test")
    recorded = desired(1).model_dump()
    recorded["members"][0]["host"] |= {"address": "127.0.0.1", "port": closed_port()}
    stack.program("import pulumi; pulumi.Config('etcd-cluster').require_secret('ssh')")
    config = {"name": recorded["cluster"], "release": RELEASE, "members": existing("m1", "m2"), "allow": ["even_size"]}
    with (stack.directory / "Pulumi.test.yaml").open("a") as file:
        file.write(f"config: {json.dumps({f'etcd-cluster:{key}': value for key, value in config.items()})}\n")
    stack.run("config", "set", "--secret", "--path", "etcd-cluster:ssh.sudo_password", "of-a-test")
    stack.up()
    state = json.loads(stack.run("stack", "export").text)
    stdin = SECRET | {"plaintext": json.dumps(json.dumps(to_jsonable_python(recorded)))}
    urn = "urn:pulumi:test::test::etcd:cluster:Cluster$command:local:Command::c-rollout"
    state["deployment"]["resources"].append({"urn": urn, "type": "command:local:Command", "inputs": {"stdin": stdin}})
    (stack.directory / "state.json").write_text(json.dumps(state))
    stack.run("stack", "import", "--file", "state.json")
    return stack


def environment(stack: Stack, **variables: str) -> dict[str, str]:
    """The variables of a user who has not exported the passphrase."""
    return {name: value for name, value in stack.environment.items() if name != FILE} | {"COLUMNS": "4000"} | variables


@dataclass
class Terminal:
    """The user's side of the terminal in which a command runs."""

    process: subprocess.Popen[bytes]
    keyboard: int
    screen: bytes = b""

    def wait_for(self, text: str, times: int = 1) -> None:
        while self.screen.count(text.encode()) < times:
            assert self._read(), self.screen

    def answer(self, *lines: str) -> None:
        for number, line in enumerate(lines, 1):
            self.wait_for(PROMPT, number)
            self.press(f"{line}\n")

    def press(self, keys: str) -> None:
        os.write(self.keyboard, keys.encode())

    def finish(self) -> tuple[int, str]:
        """Return the exit code, and all that the command has printed."""
        while self._read():
            pass
        assert termios.tcgetattr(self.keyboard)[3] & termios.ECHO
        return self.process.wait(SECONDS), self.screen.decode()

    def _read(self) -> bool:
        assert select.select([self.keyboard], [], [], SECONDS)[0], self.screen
        with suppress(OSError):  # the command has closed the terminal
            self.screen += os.read(self.keyboard, 4096)
            return True
        return False


@contextmanager
def in_terminal(stack: Stack, *arguments: str, **variables: str) -> Iterator[Terminal]:
    keyboard, terminal = pty.openpty()
    argv = ["setsid", "--ctty", *PROGRAM, *arguments, "--stack", "test"]
    streams = {"stdin": terminal, "stdout": terminal, "stderr": terminal}
    with subprocess.Popen(argv, cwd=stack.directory, env=environment(stack, **variables), **streams) as process:
        os.close(terminal)
        try:
            yield Terminal(process, keyboard)
        finally:
            process.send_signal(signal.SIGKILL)
            os.close(keyboard)


def error_of(stack: Stack, *arguments: str, folder: Path | None = None, **variables: str) -> str:
    """The error of a command that has no terminal."""
    argv = [*PROGRAM, *(arguments or ("status", "--stack", "test"))]
    options = {"cwd": folder or stack.directory, "env": environment(stack, **variables), "timeout": SECONDS}
    done = subprocess.run(argv, input="", capture_output=True, text=True, **options)
    assert (done.returncode, "Traceback" in done.stderr) == (1, False), done.stderr
    return done.stderr


def test_status_asks_again_only_after_a_wrong_passphrase_and_reads_the_state_and_the_configuration(locked) -> None:
    with in_terminal(locked, "status") as terminal:
        terminal.answer("a wrong one", PASSPHRASE)
        _, screen = terminal.finish()
    assert (screen.count(PROMPT), screen.count("The passphrase is incorrect.")) == (2, 1)
    assert f"{EDITS}members.m1, members.m2" in screen  # this compares the state with the configuration
    assert "word" not in screen


@pytest.mark.soak
def test_watch_asks_once_and_leaves_the_passphrase_in_no_argument_variable_or_file(locked, tmp_path: Path) -> None:
    spy = f'#!/bin/sh\n{{ echo "$*"; env; stat -Lc "links %h" "${FILE}"; }} >>"$0.log" 2>&1\n'
    (tmp_path / "pulumi").write_text(f'{spy}PATH=${{PATH#*:}} exec pulumi "$@"\n')
    (tmp_path / "pulumi").chmod(0o755)
    with in_terminal(locked, "status", "--watch", PATH=f"{tmp_path}:{locked.environment['PATH']}") as terminal:
        terminal.answer(PASSPHRASE)
        terminal.wait_for(EDITS, 2)
        assert PASSPHRASE not in str(psutil.Process(terminal.process.pid).environ())
        terminal.press("\x03")
        code, screen = terminal.finish()
    assert (code, screen.count(PROMPT)) == (0, 1)
    calls = (tmp_path / "pulumi.log").read_text()
    assert PASSPHRASE not in calls
    assert set(re.findall(r"links \d+", calls)) == {"links 0"}  # the file is in no directory


@pytest.mark.soak
def test_preview_does_not_record_a_wrong_passphrase_in_a_stack_file_without_a_salt(locked, tmp_path: Path) -> None:
    file = tmp_path / "Pulumi.test.yaml"
    file.write_text("config: {etcd-cluster:ssh: plain}\n")
    with in_terminal(locked, "preview", PULUMI_OPTION_CONFIG_FILE=str(file)) as terminal:
        terminal.answer("a wrong one", PASSPHRASE)
        code, screen = terminal.finish()
    assert "encryptionsalt" in file.read_text()
    assert (code, screen.count(PROMPT)) == (0, 2), screen


@pytest.mark.soak
def test_a_command_that_detaches_from_the_terminal_gives_up_after_three_wrong_passphrases(locked: Stack) -> None:
    with in_terminal(locked, "defrag") as terminal:
        terminal.answer("first guess", "", "third guess")
        code, screen = terminal.finish()
    assert (code, screen.count(PROMPT)) == (1, 3)
    assert "cannot be read: the passphrase is incorrect" in screen
    assert "guess" not in screen


@pytest.mark.soak
@pytest.mark.parametrize("command", ["status", "defrag"])
@pytest.mark.parametrize(("key", "expected"), [("\x03", 130), ("\x04", 1)], ids=["Ctrl-C", "Ctrl-D"])
def test_the_user_can_leave_the_prompt(locked: Stack, command: str, key: str, expected: int) -> None:
    with in_terminal(locked, command) as terminal:
        terminal.wait_for(PROMPT)
        terminal.press(key)
        code, screen = terminal.finish()
    assert (code, screen.count(PROMPT), "Traceback" in screen) == (expected, 1, False)


@pytest.mark.soak
def test_a_wrong_variable_causes_no_prompt(locked: Stack) -> None:
    with in_terminal(locked, "status", PULUMI_CONFIG_PASSPHRASE="wrong") as terminal:
        code, screen = terminal.finish()
    assert (code, PROMPT in screen) == (1, False)
    assert "the passphrase is incorrect" in screen


@pytest.mark.soak
@pytest.mark.parametrize(
    ("variables", "reason"), [({}, "its passphrase is not set"), ({FILE: "gone"}, "no such file or directory")]
)
def test_without_a_terminal_the_printed_command_sets_the_passphrase(locked: Stack, variables, reason: str) -> None:
    error = error_of(locked, **variables)
    assert reason in error
    [export] = re.findall(r"^ +(read .*)", error, re.MULTILINE)
    argv = ["bash", "-c", f'{export} && "$@"', "bash", *PROGRAM, "status", "--stack", "test"]
    options = {"cwd": locked.directory, "env": environment(locked, **variables), "input": f"{PASSPHRASE}\n"}
    assert EDITS in subprocess.run(argv, capture_output=True, text=True, **options).stdout


def test_a_wrong_name_or_directory_gets_its_fix(locked: Stack, tmp_path: Path) -> None:
    assert "'pulumi stack ls'" in error_of(locked, "status", "--stack", "tset")
    assert "Change to the project directory" in error_of(locked, folder=tmp_path)


@pytest.mark.soak
def test_a_missing_login_gets_its_fix(locked: Stack) -> None:
    with Cloud() as cloud:
        error = error_of(locked, **cloud.environment | {"PULUMI_ACCESS_TOKEN": ""})
    assert re.search("^ +pulumi login$", error, re.MULTILINE), error


@pytest.mark.soak
@pytest.mark.parametrize(
    ("name", "change", "fix"),
    [
        ("test.json.attrs", lambda _: "", "empty .json.attrs file"),
        ("test.json", lambda text: json.dumps(json.loads(text) | {"version": 99}), "a newer Pulumi CLI"),
        ("test.json", lambda text: text.replace('"passphrase"', '"cloud"'), "the stack's secrets provider"),
        ("test.json", lambda text: f"x{text}", "Check the stack's files"),
        ("test.json", lambda _: "", "STACK.json.bak"),
    ],
    ids=["killed run", "newer pulumi", "secrets provider", "damaged", "full disk"],
)
def test_a_state_that_pulumi_cannot_open_gets_its_fix(locked: Stack, name: str, change, fix: str) -> None:
    file = locked.directory.parent / "backend/.pulumi/stacks/test" / name
    original = file.read_text()
    file.write_text(change(original))
    try:
        assert fix in error_of(locked, **{FILE: locked.environment[FILE]})
    finally:
        file.write_text(original)
