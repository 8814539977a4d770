"""Makes a remote hypervisor the jump host of its VMs, if they are not reachable otherwise."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import parse_qs, urlsplit

from etcd_cluster.hypervisors.virsh import remote_host
from etcd_cluster.project.init import logins, members
from etcd_cluster.project.init.identities import LoginKey, candidate_keys
from etcd_cluster.project.init.members import Keys
from etcd_cluster.project.init.request import InitRequest
from etcd_cluster.project.init.survey import Survey
from etcd_cluster.project.init.vms.hypervisors import NamedHypervisor
from etcd_cluster.project.init.vms.uris import ssh_destination
from etcd_cluster.ssh.openssh import Destination


@dataclass(frozen=True, kw_only=True)
class VmRoutes:
    """The verified jump host settings and credentials for reaching the VMs."""

    jumps: Mapping[str, Keys]  # the key `jump`, by the name of the hypervisor
    ssh: Keys
    keys: Sequence[LoginKey]
    store_key: str  # the host key of the backup store; empty if it has none


def find_routes(
    hypervisors: Sequence[NamedHypervisor], store: Destination | None, request: InitRequest
) -> VmRoutes:
    """Log in to the hypervisors needed as jump hosts, and return the SSH settings for the VMs."""
    uris = {one.name: one.keys["uri"] for one in hypervisors if _needs_jump(one)}
    jumps = {name: ssh_destination(uri) for name, uri in uris.items()}
    files = {file for uri in uris.values() for file in _key_files(uri)}
    identity = request.identity or (files.pop() if len(files) == 1 else None)
    store_jumps = [store.jump] if store and store.jump else []
    candidates = candidate_keys(identity, list(jumps.values()), further_jumps=store_jumps)
    survey = Survey(candidates, yes=request.yes)
    survey.trust_jumps(list(jumps.values()))
    if store:
        survey.trust_hosts([], store)
    used = {hop: survey.keys[hop] for jump in jumps.values() for hop in reversed(jump.hops)}
    choices = logins.key_choices(used, {})
    return VmRoutes(
        jumps={
            name: members.jump_keys(survey.describe_jumps(jump), choices)
            for name, jump in jumps.items()
        },
        ssh=survey.agent_keys(used),
        keys=list(dict.fromkeys(used.values())),
        store_key=survey.trusted[store] if store else "",
    )


def _needs_jump(hypervisor: NamedHypervisor) -> bool:
    network = hypervisor.network
    return bool(network and network.is_closed and remote_host(hypervisor.keys["uri"]))


def _key_files(uri: str) -> list[str]:
    return parse_qs(urlsplit(uri).query).get("keyfile", [])
