"""Asks for confirmation before etcd keys are written, keeping the host's sandbox open."""

import asyncio
import sys
from contextlib import suppress

from etcd_cluster.cli.shared.consent import ask_for_consent
from etcd_cluster.common.command import Question
from etcd_cluster.common.text_layout import escape_controls
from etcd_cluster.ssh.interface import Session
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.keys.source import kept_open


async def confirm(desired: Desired, proposal: str, session: Session, *, yes: bool) -> bool:
    """Print the proposal, ask unless `yes` is set, and return whether it has asked.

    Raise StoppedError if the user declines.
    """
    sys.stderr.write(f"\n{escape_controls(proposal)}\n\n")
    if yes:
        return False
    stack = desired.stack.rpartition("/")[2]
    sys.stderr.write(f"Type the name of the stack ({stack}) to continue: ")
    sys.stderr.flush()
    async with kept_open(session):
        await _wait_for_input()
    ask_for_consent([Question("", (stack,))])
    return True


async def _wait_for_input() -> None:
    loop = asyncio.get_running_loop()
    has_input = asyncio.Event()
    with suppress(PermissionError):  # stdin is a regular file, which is always ready
        loop.add_reader(sys.stdin, has_input.set)
        try:
            await has_input.wait()
        finally:
            loop.remove_reader(sys.stdin)
