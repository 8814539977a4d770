"""`status --watch`, as a user starts it on a terminal."""

import errno
import json
import os
import pty
import select
import signal
import subprocess
import sys
import time
from contextlib import ExitStack
from datetime import datetime
from pathlib import Path

import pytest
from pydantic_core import to_jsonable_python

from etcd_cluster.cli.status.watch import CLOSE, NO_TERMINAL, frame
from etcd_cluster.ssh.script import BEGUN
from tests.helpers.desired_states import desired
from tests.toolchain.ssh import USER, SshServer, closed_port

PROJECT = Path(__file__).parents[3]
COMMAND = [sys.executable, "-m", "operations", "status", "--watch"]
NOON = datetime(2026, 12, 24, 12)
# Every script fails on this host, but its connection works.
SUDO = f"#!/bin/sh\nread -r line\nprintf '{BEGUN}'\nprintf '{BEGUN}no etcd' >&2\nexit 1\n"


def wanted(server: SshServer) -> str:
    """The desired state with one host that answers and one that is away."""
    both = desired(2).model_dump()
    for member, port in zip(both["members"], (server.port, closed_port()), strict=True):
        member["host"] |= {"address": "127.0.0.1", "port": port, "user": USER}
        member["host"] |= {"host_key": server.host_key(), "private_key": server.private_key}
    return json.dumps(to_jsonable_python(both))


def is_readable(terminal: int, deadline: float) -> bool:
    left = deadline - time.monotonic()
    return left > 0 and bool(select.select([terminal], [], [], left)[0])


def output(terminal: int, until: str, times: int) -> str:
    text = b""
    deadline = time.monotonic() + 60
    while text.count(until.encode()) < times:
        assert is_readable(terminal, deadline), f"{until!r} was not printed {times} times: {text[-2000:]!r}"
        text += os.read(terminal, 65536)
    return text.decode()


def remaining_output(terminal: int) -> str:
    """Read until the other end is closed. Linux reports that with EIO, and not with an empty read."""
    text = b""
    deadline = time.monotonic() + 60
    while is_readable(terminal, deadline):
        try:
            text += os.read(terminal, 65536)
        except OSError as error:
            if error.errno != errno.EIO:
                raise
            return text.decode()
    pytest.fail(f"the command did not exit: {text[-2000:]!r}")


@pytest.mark.slow
def test_the_table_is_refreshed_over_one_connection_until_ctrl_c(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "sudo").write_text(SUDO)
    (tmp_path / "sudo").chmod(0o755)
    monkeypatch.delenv("COLUMNS")  # the size of the terminal counts
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    terminal, other_end = pty.openpty()
    with SshServer(tmp_path) as server, ExitStack() as cleanup:
        running = subprocess.Popen(COMMAND, cwd=PROJECT, stdin=subprocess.PIPE, stdout=other_end, text=True)
        os.close(other_end)
        cleanup.callback(os.close, terminal)
        cleanup.callback(running.wait)
        cleanup.callback(running.kill)  # after a failed assertion, the command would run forever
        assert running.stdin
        running.stdin.write(wanted(server))
        running.stdin.close()
        output(terminal, "Ctrl-C quits", 4)
        running.send_signal(signal.SIGINT)
        last = " ".join(remaining_output(terminal).partition(CLOSE)[2].split())
        assert running.wait(20) == 0
        assert server.logins == 1
    assert "m1: the host cannot be checked: the script 'observe' failed (exit code 1): no etcd" in last
    assert "m2: the host is unreachable: the TCP connection failed: Connection refused" in last


def test_without_a_terminal_the_error_names_the_command_for_scripts() -> None:
    given = desired(1).model_dump_json()
    done = subprocess.run(COMMAND, cwd=PROJECT, input=given, capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (2, "")
    assert NO_TERMINAL in done.stderr


def test_a_frame_overwrites_the_previous_one_without_clearing_it_first() -> None:
    drawn = frame("c: healthy\n\nplan: nothing", 40, 10, NOON)
    assert drawn.startswith("\x1b[Hc: healthy\x1b[K\r\n")
    assert drawn.endswith("12:00:00  Ctrl-C quits\x1b[J")


@pytest.mark.parametrize(("lines", "shown"), [(6, ["abcdefgh", "ij", "2", "3"]), (5, ["abcdefgh", "ij", "(2 more "])])
def test_a_frame_never_scrolls_a_small_terminal(lines: int, shown: list[str]) -> None:
    drawn = frame("abcdefghij\n2\n3", 8, lines, NOON).replace("\x1b[K", "").removeprefix("\x1b[H").split("\r\n")
    assert drawn == [*shown, "", "12:00:00\x1b[J"]
