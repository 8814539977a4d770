"""The shell of the SSH servers of tests. They listen with `encoding=None`."""

import asyncio
from contextlib import suppress

import asyncssh


async def serve(process: asyncssh.SSHServerProcess[bytes]) -> None:
    """A shell as sshd starts it: input and output are forwarded while it runs. Its input ends with the connection."""
    pipe = asyncio.subprocess.PIPE
    shell = await asyncio.create_subprocess_shell(process.command or "", stdin=pipe, stdout=pipe, stderr=pipe)
    assert shell.stdin
    assert shell.stdout
    assert shell.stderr

    async def forward_input(to: asyncio.StreamWriter) -> None:
        with suppress(OSError, asyncssh.Error):
            while data := await process.stdin.read(4096):
                to.write(data)
                await to.drain()
        to.close()

    async def forward_output(source: asyncio.StreamReader, to: asyncssh.SSHWriter[bytes]) -> None:
        with suppress(OSError, asyncssh.Error):
            while data := await source.read(4096):
                to.write(data)

    forwarding = asyncio.create_task(forward_input(shell.stdin))
    try:
        await asyncio.gather(forward_output(shell.stdout, process.stdout), forward_output(shell.stderr, process.stderr))
        code = await shell.wait()
    finally:
        forwarding.cancel()
        # If the test ends before the shell, a later garbage collection would warn in another test.
        shell._transport.close()
        shell._transport.get_extra_info("subprocess").wait()  # closing only kills it
    with suppress(OSError, asyncssh.Error):
        process.exit(code)
