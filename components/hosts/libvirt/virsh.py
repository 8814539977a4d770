"""Runs virsh, for the questions that the libvirt provider cannot ask."""

import asyncio

SECONDS = 60


class HypervisorError(Exception):
    """A request to a hypervisor failed."""


def is_over_ssh(uri: str) -> bool:
    """Whether connections to this hypervisor use SSH."""
    return uri.startswith("qemu+ssh:")


def _without_questions(uri: str) -> str:
    """Otherwise ssh asks for a password or about a host key, on the terminal that Pulumi uses."""
    if not is_over_ssh(uri):
        return uri
    return f"{uri}{'&' if '?' in uri else '?'}no_tty=1"


async def virsh(uri: str, *arguments: str) -> tuple[int, str, str]:
    """The exit code, standard output and standard error, which can have warnings on success."""
    try:
        process = await asyncio.create_subprocess_exec(
            "virsh",
            "--quiet",
            "--connect",
            _without_questions(uri),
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
