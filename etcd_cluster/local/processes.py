"""Starts subprocesses without access to the terminal.

Pulumi runs this program in a background process group. If a child then reads the terminal or
changes its settings, as the polkit agent of virsh does, the kernel stops the whole group, and our
timeouts never fire. A process in a new session has no controlling terminal.
"""

import asyncio
import os
import signal
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager, suppress
from pathlib import Path

LOCAL_SECONDS = 120  # for a tool that needs no network
SECONDS_TO_EXIT = 2  # limited, because a daemon such as an SSH master can keep the pipes open


@asynccontextmanager
async def detached_process(
    *argv: str, cwd: Path | None = None, variables: Mapping[str, str] | None = None
) -> AsyncIterator[asyncio.subprocess.Process]:
    """Start a process in a new session. On exit, kill its process group if it still runs."""
    process = await asyncio.create_subprocess_exec(
        *argv,
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
        cwd=cwd,
        env={**os.environ, **(variables or {})},
        start_new_session=True,
    )
    try:
        yield process
    finally:
        if process.returncode is None:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            # asyncio prints a traceback if the process or its pipes outlive the event loop.
            with suppress(TimeoutError):
                await asyncio.wait_for(process.communicate(), SECONDS_TO_EXIT)


async def run_detached(
    *argv: str,
    seconds: float = LOCAL_SECONDS,
    cwd: Path | None = None,
    variables: Mapping[str, str] | None = None,
) -> tuple[int, str, str]:
    """Run a command and return its exit code, stdout and stderr, or raise TimeoutError."""
    async with detached_process(*argv, cwd=cwd, variables=variables) as process:
        output, errors = await asyncio.wait_for(process.communicate(), seconds)
    code = process.returncode or 0
    return code, output.decode(errors="replace"), errors.decode(errors="replace").strip()
