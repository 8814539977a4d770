"""Runs virsh, for the questions that the libvirt provider cannot ask."""

import asyncio

SECONDS = 60


class HypervisorError(Exception):
    """A request to a hypervisor failed."""


async def virsh(uri: str, *arguments: str) -> tuple[int, str, str]:
    """The exit code, standard output and standard error, which can have warnings on success."""
    try:
        process = await asyncio.create_subprocess_exec(
            "virsh",
            "--quiet",
            "--connect",
            uri,
            *arguments,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
        )
    except FileNotFoundError:
        raise HypervisorError(
            "virsh is not on PATH: install libvirt-clients on this machine"
        ) from None
    try:
        output, errors = await asyncio.wait_for(process.communicate(), SECONDS)
    except TimeoutError:
        process.kill()
        raise HypervisorError(
            f"{uri} did not answer 'virsh {arguments[0]}' within {SECONDS} s"
        ) from None
    return (
        process.returncode or 0,
        output.decode(errors="replace"),
        errors.decode(errors="replace").strip(),
    )
