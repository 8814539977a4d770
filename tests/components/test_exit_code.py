"""`exit_on_error` prints a refusal, stays silent after a failed resource, and hides no bug."""

import asyncio
import subprocess
import sys
from contextlib import suppress

import pulumi
import pytest
from pulumi.runtime import stack

from etcd_cluster.components.engine.exit_code import ENGINE_HAS_STOPPED, exit_on_error
from etcd_cluster.components.engine.sdk import ALREADY_REPORTED

# Imitates the launcher of Pulumi 3.279, which looks up that class only when the program raises an exception.
LAUNCHER = """
import pulumi, sys
try:
    from etcd_cluster import {name}
    raise pulumi.RunError("refused")
except pulumi.runtime.settings._ErrorAlreadyReported:
    sys.exit(32)
except pulumi.RunError as error:
    print(error)
    sys.exit(32)
"""


@pytest.mark.parametrize(
    ("error", "cause", "raised", "printed"),
    [
        (pulumi.RunError("refused"), None, SystemExit, ["refused"]),
        (pulumi.RunError(ENGINE_HAS_STOPPED), None, SystemExit, []),
        (Exception("context canceled"), pulumi.RunError(ENGINE_HAS_STOPPED), SystemExit, []),
        (ALREADY_REPORTED("shown"), None, SystemExit, []),
        (KeyError("a bug"), None, KeyError, []),
    ],
)
def test_only_a_refusal_is_printed(error, cause, raised, printed, monkeypatch: pytest.MonkeyPatch) -> None:
    errors: list[str] = []
    monkeypatch.setattr(pulumi.log, "error", errors.append)
    cleaned_up = []

    async def wait_for_rpcs() -> None:
        cleaned_up.append(True)

    async def run_like_the_oldest_sdk() -> None:
        """It skips its cleanup if the program raises SystemExit."""
        with suppress(Exception), exit_on_error():
            raise error from cause
        await stack.wait_for_rpcs()
        raise error

    monkeypatch.setattr(stack, "wait_for_rpcs", wait_for_rpcs)
    with pytest.raises(raised):
        asyncio.run(run_like_the_oldest_sdk())
    assert (errors, cleaned_up) == (printed, [True])


@pytest.mark.slow
@pytest.mark.parametrize("name", ["Cluster", "EtcdCluster"])
def test_a_refusal_has_no_traceback_with_the_launcher_of_a_newer_cli(name: str) -> None:
    done = subprocess.run([sys.executable, "-c", LAUNCHER.format(name=name)], capture_output=True, text=True)
    assert (done.returncode, done.stdout, done.stderr) == (32, "refused\n", "")
