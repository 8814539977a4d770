"""Prints the last screens of commands, and pastes their fixes."""

import subprocess

from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.blocks import printed_blocks


def shown(output: str) -> str:
    screen = output.rpartition("Diagnostics:")[2].partition("\nOutputs:")[0]
    print(screen)  # noqa: T201
    return screen


def status(stack: Stack) -> str:
    done = stack.attempt_operation("status")
    assert done.returncode == 4, done.stdout + done.stderr
    return shown(done.stdout)


def paste(stack: Stack, screen: str) -> None:
    """Run the first block of Pulumi commands, while another stack is selected."""
    environment = stack.environment() | {"PULUMI_SKIP_CONFIRMATIONS": "true", "PULUMI_STACK": "another"}
    argv = ["lab/run", "bash", "-c", printed_blocks(screen, "pulumi (?:config |up --|destroy --)")[0]]
    done = subprocess.run(argv, cwd=PROJECT, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
