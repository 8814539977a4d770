"""Checks the SSH connections to hypervisors before a run changes anything.

The provider fails only at its first resource, while other hypervisors are changed already, and
prints no fix.
"""

import asyncio
from urllib.parse import parse_qs, urlsplit

import pulumi

from etcd_cluster.components.hosts.libvirt.virsh import HypervisorError, is_over_ssh, virsh
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.invocation import manual_page

# virsh does not pass these parameters of a URI to ssh. So it can fail where the provider does not.
PROVIDER_PARAMETERS = frozenset({"knownhosts", "known_hosts_verify", "sshauth"})
NO_ANSWER = (
    "No route to host",
    "Network is unreachable",
    "Connection refused",
    "timed out",
    "Could not resolve hostname",
    "did not answer",
)
COMPARE_KEY = (
    "accept the key if 'ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub' "
    "prints the same fingerprint on the console of the hypervisor"
)


async def refuse_unreachable_hypervisors(spec: ClusterSpec) -> None:
    """RunError with the cause and the fix for each hypervisor to which SSH fails."""
    if not spec.probe:
        return
    checks = (_check(name, spec.hypervisors[name].uri) for name in spec.used_hypervisors)
    if refusals := list(filter(None, await asyncio.gather(*checks))):
        end = "Then run the command again. Nothing was changed."
        raise pulumi.RunError("\n".join([*refusals, end]))


async def _check(name: str, uri: str) -> str:
    """The refusal; empty if the provider may be able to connect."""
    if not is_over_ssh(uri):
        return ""
    try:
        failed, _, errors = await virsh(uri, "uri")
    except HypervisorError as error:
        failed, errors = 1, str(error)
    if not failed:
        return ""
    if cause := connection_cause(uri, errors):
        return f"the hypervisor {name} ({urlsplit(uri).hostname}) {cause}."
    pulumi.log.warn(
        f"virsh cannot connect to the hypervisor {name}, so this run cannot find VMs there "
        f"that conflict with new ones ({manual_page('create')}): {errors}"
    )
    return ""


def connection_cause(uri: str, errors: str) -> str:
    """The cause of these errors of virsh, with its fix; empty if they may concern only virsh."""
    place = urlsplit(uri)
    login = f"{place.username}@{place.hostname}" if place.username else place.hostname
    if "virt-ssh-helper: cannot connect" in errors:
        return (
            "accepts the login, but libvirt does not answer. Start libvirt there, "
            f"and make sure that 'ssh {login} virsh --connect qemu://{place.path} list' works"
        )
    if reason := next((words for words in NO_ANSWER if words in errors), None):
        return (
            f"is unreachable: {reason}. Start the hypervisor, or correct its `uri`. "
            f'If it does not come back, see "If a hypervisor is lost" in {manual_page("members")}'
        )
    if PROVIDER_PARAMETERS.intersection(parse_qs(place.query)):
        return ""
    if "IDENTIFICATION HAS CHANGED" in errors:
        return (
            "has another SSH host key than known_hosts has. Either it was reinstalled, "
            "or another machine answers in its place, which may be an attack. "
            f"If it has a new key, run 'ssh-keygen -R {place.hostname}' and 'ssh {login} true', "
            f"and {COMPARE_KEY}"
        )
    if "Host key verification failed" in errors:
        return f"has an unknown SSH host key. Run 'ssh {login} true', and {COMPARE_KEY}"
    if "Permission denied (" in errors:
        return (
            f"refuses the login. Make sure that 'ssh {login} true' asks for nothing: "
            "add your key to the hypervisor with ssh-copy-id, and to your agent with ssh-add"
        )
    return ""
