"""Reads the hypervisors that the user has named, and chooses the pool and the network of each."""

import asyncio
import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain, count

from pydantic import TypeAdapter, ValidationError

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.config.types import LABEL, Uri
from etcd_cluster.hypervisors.facts import ARCHITECTURE, HypervisorFacts, VirtualNetwork
from etcd_cluster.hypervisors.programs import check_programs
from etcd_cluster.hypervisors.read import Interest, read_hypervisors
from etcd_cluster.hypervisors.virsh import HypervisorError, connection_problem, remote_host
from etcd_cluster.local.progress import print_progress
from etcd_cluster.project.init.members import Keys
from etcd_cluster.project.init.request import InitRequest
from etcd_cluster.project.init.vms.questions import choose_one

PROGRAMS = ("pulumi", "virsh", "mkisofs", "xsltproc")
DEFAULT = "default"  # the pool and the network that libvirt's tools create


@dataclass(frozen=True, kw_only=True)
class NamedHypervisor:
    """A hypervisor given to `init`, with its proposed configuration, which may lack the subnet."""

    name: str
    keys: Keys
    facts: HypervisorFacts

    @property
    def network(self) -> VirtualNetwork | None:
        """The libvirt network of this hypervisor's VMs, or None if they use a bridge."""
        return self.facts.networks.get(self.keys.get("network", ""))


def requested_uris(request: InitRequest) -> list[str]:
    """Return the hypervisor URIs. Raise OperationError if invalid or a local tool is missing."""
    uris = request.typed_hosts
    for uri in uris:
        try:
            TypeAdapter(Uri).validate_python(uri)
        except ValidationError as invalid:
            cause = invalid.errors()[0]["ctx"]["error"]
            raise InvalidInputError(f"{uri} {cause.problem}; {cause.fix}.") from None
        if not re.search(r"//[^/]*/(system|session)(\?|$)", uri):
            raise InvalidInputError(
                f"{uri} is not complete; write qemu:///system or qemu+ssh://USER@HOST/system."
            )
        if uris.count(uri) > 1:
            raise InvalidInputError(f"{uri} is named twice. Name each hypervisor once.")
    ssh = ["ssh"] if any(map(remote_host, uris)) else []
    if missing := check_programs([*PROGRAMS, *ssh]):
        raise OperationError(missing.text)
    return uris


def read_facts(names: Mapping[str, str]) -> dict[str, HypervisorFacts]:
    """Read the hypervisors in `names` (URI to name). Return facts by URI, or raise an error."""
    print_progress(f"reading {', '.join(names)}")
    readings = asyncio.run(read_hypervisors(dict.fromkeys(names, Interest())))
    facts = {uri: one for uri, one in readings.items() if isinstance(one, HypervisorFacts)}
    errors = {uri: one for uri, one in readings.items() if isinstance(one, HypervisorError)}
    refuse_unread({(names[uri], uri): error for uri, error in errors.items()})
    for uri, one in facts.items():
        if one.architecture != ARCHITECTURE:
            raise RefusalError(
                f"{uri} is a machine with {one.architecture}. Name one with {ARCHITECTURE}."
            )
    return facts


def refuse_unread(errors: Mapping[tuple[str, str], HypervisorError]) -> None:
    """Raise OperationError listing the unreadable hypervisors, given by (name, URI), if any."""
    problems = [
        connection_problem(name, uri, error) or f"virsh cannot read {uri}: {error}"
        for (name, uri), error in errors.items()
    ]
    if problems:
        raise OperationError(paragraphs(problems))


def hypervisor_names(uris: Sequence[str], taken: Collection[str] = ()) -> dict[str, str]:
    """Return a name for each URI: its host name if valid and unused, or else hv1, hv2, ..."""
    names: dict[str, str] = {}
    for uri in uris:
        own = remote_host(uri).partition(".")[0] or "local"
        choices = chain([own], (f"hv{number}" for number in count(1)))
        used = {*taken, *names.values()}
        names[uri] = next(one for one in choices if re.fullmatch(LABEL, one) and one not in used)
    return names


def describe_hypervisor(
    name: str, uri: str, facts: HypervisorFacts, request: InitRequest, *, is_alone: bool
) -> NamedHypervisor:
    """Return the hypervisor with all the configuration that can be derived from libvirt."""
    pools = [DEFAULT] if DEFAULT in facts.pools or not facts.pools else list(facts.pools)
    keys: Keys = {
        "uri": uri,
        "accelerator": "kvm" if "kvm" in facts.accelerators else "qemu",
        "pool": request.pool or choose_one(f"the storage pool on {name}", "--pool", pools, request),
    }
    chosen = request.vm_network or _choose_network(name, facts, request, is_alone=is_alone)
    return NamedHypervisor(name=name, keys=keys | _network_keys(chosen, facts), facts=facts)


def _choose_network(
    name: str, facts: HypervisorFacts, request: InitRequest, *, is_alone: bool
) -> str:
    if is_alone and DEFAULT in facts.networks:
        return DEFAULT
    networks = facts.networks.values()
    used_bridges = {one.source for one in facts.guest_interfaces if one.kind == "bridge"}
    choices = used_bridges - {one.bridge for one in networks} - facts.networks.keys()
    choices |= {one.name for one in networks if is_alone or not one.is_closed}
    subject = f"the network or bridge for the VMs on {name}"
    reason = (
        "" if is_alone else "VMs in the NAT networks of two hypervisors cannot reach each other."
    )
    hint = f"{reason} See {manual_page('vms')}.".strip()
    return choose_one(subject, "--vm-network", sorted(choices), request, hint)


def _network_keys(chosen: str, facts: HypervisorFacts) -> Keys:
    by_bridge = {one.bridge: one for one in facts.networks.values()}
    network = facts.networks.get(chosen) or by_bridge.get(chosen)
    if network is None:
        return {"bridge": chosen}
    # Such a network is only another name of the bridge, unless it adds a VLAN or the like.
    if (
        network.mode == "bridge"
        and network.bridge
        and not (network.has_port_settings and chosen == network.name)
    ):
        return {"bridge": network.bridge}
    keys: Keys = {"network": network.name}
    if network.addresses:
        own = min((one.interface for one in network.addresses), key=lambda one: one.version)
        keys |= {"subnet": str(own.network), "gateway": str(own.ip)}
        if network.has_dns:
            keys["nameservers"] = [str(own.ip)]
    return keys
