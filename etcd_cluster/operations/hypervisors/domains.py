"""Domains that a killed or failed run has defined, but Pulumi has not recorded."""

from xml.etree import ElementTree

from etcd_cluster.operations.virsh import HypervisorError, virsh


def domain_name(prefix: str, member: str) -> str:
    """The name of a member's VM on its hypervisor."""
    return f"{prefix}-{member}-vm"


def owner_text(prefix: str, member: str) -> str:
    """The beginning of the description of a member's VM."""
    return f"etcd-cluster {member} of {prefix}"


def description_of(domain_xml: str) -> str:
    """The description in a domain's XML; empty if it has none."""
    domain = ElementTree.fromstring(domain_xml)  # noqa: S314  written by the hypervisor
    return domain.findtext("description", "").strip()


def has_same_owner(description: str, other: str) -> bool:
    """Whether two descriptions have the same member of the same cluster, on any network."""
    return description.partition(" on ")[0] == other.partition(" on ")[0]


async def is_running(uri: str, domain: str) -> bool:
    """Whether the domain runs, or is paused."""
    _, names, _ = await virsh(uri, "list", "--name")
    return domain in names.split()


async def remove_own_domain(uri: str, domain: str, description: str) -> bool:
    """Removes the domain, but not its disks. Returns whether it existed.

    HypervisorError if it has another owner than the description names.
    """
    missing, xml, _ = await virsh(uri, "dumpxml", domain)
    if missing:
        return False
    if not has_same_owner(description_of(xml), description):
        raise HypervisorError(
            f"{uri} has a domain {domain} that this stack did not create: "
            "rename the cluster, or remove the domain by hand"
        )
    await virsh(uri, "destroy", domain)  # fails if it is not running; the next command decides
    failed, _, reason = await virsh(uri, "undefine", domain, "--nvram")
    if failed:
        raise HypervisorError(f"{uri} did not remove the domain {domain}: {reason}")
    return True
