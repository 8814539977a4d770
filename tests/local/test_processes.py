"""No child process can stop a run by using the terminal."""

import ast
import asyncio
import os
import pty
import signal
import subprocess
import sys

from etcd_cluster.local.processes import detached_process
from tests.helpers.sources import PROJECT, parse_file, source_files

STARTS = ("subprocess.run", "subprocess.Popen", "subprocess.call", "subprocess.check_", "asyncio.create_subprocess")
STARTS += ("os.exec", "os.system", "os.spawn", "os.posix_spawn", "os.popen")
IN_THE_FOREGROUND = {  # Pulumi never starts these commands
    "etcd_cluster/project/bundle/install.py": "pip and Pulumi print their progress",
    "etcd_cluster/project/bundle/wheels.py": "pip may ask for the password of an index",
    "etcd_cluster/workflows/etcdctl/binary.py": "etcdctl replaces this process, and may ask for a password",
}
# As the polkit agent of virsh does.
VIRSH = f"""#!{sys.executable}
import contextlib, os, termios
with contextlib.suppress(OSError):
    terminal = os.open("/dev/tty", os.O_RDWR)
    termios.tcsetattr(terminal, termios.TCSANOW, termios.tcgetattr(terminal))
"""
CALLS = """
import asyncio
from etcd_cluster.stack.pulumi_cli import run_pulumi
from etcd_cluster.hypervisors.virsh import virsh
assert asyncio.run(virsh("test:///default", "uri"))[0] == run_pulumi("version").returncode == 0
"""
# Like Pulumi, it owns the terminal and starts its child in another process group.
PARENT = """
import fcntl, os, signal, subprocess, sys, termios
fcntl.ioctl(0, termios.TIOCSCTTY, 0)
child = subprocess.Popen([sys.executable, "-c", sys.argv[1]], process_group=0)
_, status = os.waitpid(child.pid, os.WUNTRACED)
if os.WIFSTOPPED(status):
    os.killpg(child.pid, signal.SIGKILL)
sys.exit(status != 0)
"""


def test_every_process_starts_in_a_new_session() -> None:
    files = [path for path in source_files() if path.suffix == ".py"]
    product = [path for path in files if path.relative_to(PROJECT).parts[0] in {"etcd_cluster", "components", "config"}]
    with_terminal = {
        str(path.relative_to(PROJECT))
        for path in product
        if any(start in path.read_text() for start in STARTS)
        for node in ast.walk(parse_file(path))
        if isinstance(node, ast.Call) and ast.unparse(node.func).startswith(STARTS)
        if "start_new_session" not in {keyword.arg for keyword in node.keywords}
    }
    assert with_terminal == set(IN_THE_FOREGROUND)


def test_a_program_that_changes_the_terminal_does_not_stop_a_background_run(tmp_path) -> None:
    for name in ("virsh", "pulumi"):
        (tmp_path / name).write_text(VIRSH)
        (tmp_path / name).chmod(0o755)
    master, terminal = pty.openpty()
    try:
        done = subprocess.run(
            [sys.executable, "-c", PARENT, CALLS],
            stdin=terminal,
            env=os.environ | {"PATH": str(tmp_path)},
            start_new_session=True,
            timeout=60,
        )
    finally:
        os.close(master)
        os.close(terminal)
    assert done.returncode == 0


def test_a_killed_process_has_ended_before_the_event_loop_closes() -> None:
    """Otherwise, asyncio prints a traceback when the command exits."""

    async def start_and_leave() -> int | None:
        async with detached_process("sleep", "60") as process:
            pass
        return process.returncode

    assert asyncio.run(start_and_leave()) == -signal.SIGKILL
