"""Asks for confirmation before etcd keys are written, keeping the host's sandbox open."""

import asyncio
import sys
from contextlib import suppress

from etcd_cluster.cli.keys.source import kept_open
from etcd_cluster.cli.shared.consent import Question, ask_for_consent
from etcd_cluster.common.text_layout import escape_controls
from etcd_cluster.ssh.interface import Session
from etcd_cluster.state.desired import Desired


async def confirm(proposal: str, desired: Desired, session: Session, *, yes: bool) -> None:
    """Print the proposal and, unless `yes` is set, ask. Raise StoppedError if the user declines."""
    sys.stderr.write(f"\n{escape_controls(proposal)}\n\n")
    if yes:
        return
    stack = desired.stack.rpartition("/")[2]
    sys.stderr.write(f"Type the name of the stack ({stack}) to continue: ")
    sys.stderr.flush()
    async with kept_open(session):
        await _wait_for_input()
    ask_for_consent([Question("", (stack,))])


async def _wait_for_input() -> None:
    loop = asyncio.get_running_loop()
    has_input = asyncio.Event()
    with suppress(PermissionError):  # stdin is a regular file, which is always ready
        loop.add_reader(sys.stdin, has_input.set)
        try:
            await has_input.wait()
        finally:
            loop.remove_reader(sys.stdin)
