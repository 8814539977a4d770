"""Runs the program `pulumi`.

Secrets travel through pipes: they are never in an argument or an environment variable.
"""

import os
import subprocess
from collections.abc import Mapping

from etcd_cluster.operations.stack.checkpoint import read_between_writes

Finished = subprocess.CompletedProcess[str]
NOT_FOUND = "the program pulumi is not on PATH. Install Pulumi, or correct PATH"
CONFIG_FILE = "PULUMI_OPTION_CONFIG_FILE"  # names the file of one stack


def run_pulumi(
    *arguments: str,
    stack: str = "",
    stdin: str = "",
    variables: Mapping[str, str] | None = None,
    may_be_other_stack: bool = False,
) -> Finished:
    """The finished command, which asks nothing. If it cannot start, it has failed, and says why."""
    argv = ["pulumi", *arguments, "--non-interactive"]
    if stack:
        argv += ["--stack", stack]
    environment = {**os.environ, "PULUMI_SKIP_UPDATE_CHECK": "true", **(variables or {})}
    if may_be_other_stack:
        environment.pop(CONFIG_FILE, None)

    def run() -> Finished:
        return subprocess.run(argv, input=stdin, capture_output=True, text=True, env=environment)

    try:
        return read_between_writes(run, lambda done: done.stderr if done.returncode else "")
    except FileNotFoundError:
        return Finished(argv, 127, "", NOT_FOUND)
    except OSError as error:
        return Finished(argv, 126, "", f"the program pulumi cannot start: {error.strerror}")
