"""A call of `pulumi` ends at its deadline, unless it is a preview or somebody is typing a password."""

import os
import pty
import subprocess
import sys
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.stack import export, pulumi_cli
from etcd_cluster.stack.clusters import find_cluster
from etcd_cluster.state.desired import DesiredLimits
from etcd_cluster.state.recorded import exported_resources
from tests.stack.two_clusters import component, wanted

IN_TERMINAL = """
import fcntl, sys, termios
from etcd_cluster.stack import pulumi_cli
fcntl.ioctl(0, termios.TIOCSCTTY, 0)
pulumi_cli._deadline["seconds"] = 0.1
sys.exit(pulumi_cli.run_pulumi("stack", "export").returncode)
"""


@pytest.fixture
def pulumi(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The file of a `pulumi` on PATH. The stack has a `limits.step` of 0.2 s."""
    (tmp_path / "pulumi").touch(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(pulumi_cli, "SHORTEST_DEADLINE", 0)
    monkeypatch.setattr(pulumi_cli, "_deadline", {"seconds": 300})
    resources = component(copy_with(wanted("c"), limits=DesiredLimits(step=0.2)))
    export.newest_desired(find_cluster(exported_resources({"deployment": {"resources": resources}}), "c"))
    return tmp_path / "pulumi"


@pytest.mark.parametrize("is_in_background", [False, True])
def test_a_backend_that_hangs_is_an_error_with_the_limit(
    pulumi: Path, monkeypatch: pytest.MonkeyPatch, is_in_background: bool
) -> None:
    monkeypatch.setattr(pulumi_cli, "_is_in_background", lambda: is_in_background)
    pulumi.write_text("#!/bin/sh\nexec sleep 600\n")
    with pytest.raises(OperationError, match=r"'pulumi stack export' did not end within 0\.2 s") as raised:
        export.read_resources("production")
    assert "the stack production" in str(raised.value)
    assert "increase limits.step" in str(raised.value)


@pytest.mark.parametrize("arguments", [("preview", "--json"), ("plugin", "install", "resource")])
def test_a_preview_and_a_download_take_as_long_as_they_need(pulumi: Path, arguments: tuple[str, ...]) -> None:
    pulumi.write_text("#!/bin/sh\nsleep 0.4\n")
    assert pulumi_cli.run_pulumi(*arguments).returncode == 0


@pytest.mark.slow
@pytest.mark.parametrize(("echo", "seconds", "code"), [("-echo", 1, 0), ("echo", 600, 124)])
def test_only_a_password_prompt_extends_the_deadline(pulumi: Path, echo: str, seconds: int, code: int) -> None:
    pulumi.write_text(f"#!/bin/sh\nexec sleep {seconds}\n")
    master, terminal = pty.openpty()
    try:
        subprocess.run(["stty", echo], stdin=terminal, check=True)
        done = subprocess.run([sys.executable, "-c", IN_TERMINAL], stdin=terminal, start_new_session=True, timeout=60)
    finally:
        os.close(master)
        os.close(terminal)
    assert done.returncode == code
