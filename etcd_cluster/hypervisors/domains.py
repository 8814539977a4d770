"""Identifies and removes domains that an interrupted run defined but Pulumi did not record."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from xml.etree import ElementTree

from etcd_cluster.advice.actions import AGAIN, Local
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.hypervisors.facts import parsing_virsh
from etcd_cluster.hypervisors.virsh import (
    HypervisorError,
    output_lines,
    virsh,
    virsh_error,
    virsh_line,
)

Check = Callable[[], Awaitable[None]]  # raises an error to prevent a step
SHUTDOWN_SECONDS = 180  # an emulated VM needs most of this to finish its first boot
POLL_SECONDS = 2


def domain_name(prefix: str, member: str) -> str:
    """Return the name of a member's VM on its hypervisor."""
    return f"{prefix}-{member}-vm"


def owner_text(prefix: str, member: str) -> str:
    """Return the start of a VM's description, which identifies its member and cluster."""
    return f"etcd-cluster {member} of {prefix}"


@parsing_virsh()
def description_of(domain_xml: str) -> str:
    """Return the description in a domain's XML, or "" if there is none."""
    domain = ElementTree.fromstring(domain_xml)  # noqa: S314  written by the hypervisor
    return domain.findtext("description", "").strip()


def has_same_owner(description: str, other: str) -> bool:
    """Return whether two libvirt domain descriptions name the same member and cluster."""
    return description.partition(" on ")[0] == other.partition(" on ")[0]


async def is_running(uri: str, domain: str) -> bool:
    """Return whether the domain is running or paused, or raise HypervisorError."""
    return domain in await list_domains(uri)


async def list_domains(uri: str, *options: str) -> list[str]:
    """Return the names that `virsh list` prints. Raise HypervisorError if it fails."""
    failed, names, reason = await virsh(uri, "list", *options, "--name")
    if failed:
        raise virsh_error(uri, "listing the domains", reason)
    return output_lines(names)


async def remove_own_domain(uri: str, domain: str, description: str, before_stop: Check) -> bool:
    """Stop and undefine the libvirt domain, keeping its disks. Return whether it existed.

    Raise HypervisorError if it belongs to another member or cluster than `description` names.
    If it is running, `before_stop` is called first, and raises an error to keep it.
    """
    if domain not in await list_domains(uri, "--all"):
        return False
    failed, xml, reason = await virsh(uri, "dumpxml", domain)
    if failed:
        raise virsh_error(uri, f"reading the domain {domain}", reason)
    if not has_same_owner(description_of(xml), description):
        rename = Local(command=virsh_line(uri, ("domrename", domain, f"{domain}-other")))
        fix = fix_option(rename, AGAIN, note="libvirt renames only a domain that is shut off.")
        problem = f"{uri} has a domain {domain} that this stack did not create"
        raise HypervisorError(problem_with_fix(problem, [fix]))
    if await is_running(uri, domain):
        await before_stop()
        await _shut_down(uri, domain)
        await virsh(uri, "destroy", domain)  # fails if it has stopped
    failed, _, reason = await virsh(uri, "undefine", domain, "--nvram")
    if failed:
        raise virsh_error(uri, f"removing the domain {domain}", reason)
    return True


async def _shut_down(uri: str, domain: str) -> None:
    """Ask the guest to shut down, and wait up to SHUTDOWN_SECONDS until it has.

    A power loss during the first boot can leave a root disk on which sshd never starts, because
    cloud-init sets up each instance only once. A guest ignores the request early in its boot.
    """
    deadline = time.monotonic() + SHUTDOWN_SECONDS
    while time.monotonic() < deadline and await is_running(uri, domain):
        await virsh(uri, "shutdown", domain)
        await asyncio.sleep(POLL_SECONDS)
