"""Reads the real state of recorded VMs, with one call of virsh for each hypervisor."""

import asyncio
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import NamedTuple
from xml.etree.ElementTree import Element, fromstring

from etcd_cluster.advice.actions import Local
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.hypervisors.facts import parse_values, parsing_virsh
from etcd_cluster.hypervisors.virsh import (
    HypervisorError,
    VirshCommand,
    VirshReplies,
    output_lines,
    virsh_batch,
    virsh_line,
)
from etcd_cluster.stack.export import read_resources
from etcd_cluster.stack.vms import RecordedDomain, RecordedVolume, recorded_domains
from etcd_cluster.state.desired import Desired

DOMAINS = ("list", "--all", "--uuid")
NAMES = ("list", "--all", "--name")
RUNNING_NAMES = ("list", "--name")
ACTIVE_POOLS = ("pool-list", "--name")
ACTIVE_NETWORKS = ("net-list", "--name")


class DomainList(NamedTuple):
    """The domains of a hypervisor."""

    uuids: Collection[str]
    names: Collection[str]
    running: Collection[str]  # the names of those that run or are paused


class Disk(NamedTuple):
    """A disk of a domain."""

    target: str
    chain: tuple[str, ...]  # the file that receives the writes, then its backing files


@dataclass(frozen=True, kw_only=True)
class LiveVm:
    """The live state of a recorded VM, as libvirt reports it."""

    recorded: RecordedDomain
    current: Element | None  # the XML of the domain; None if it is not defined
    stored: Element | None  # the XML for its next start
    state: str  # as `virsh domstate` prints it
    reason: str
    is_persistent: bool
    has_saved_memory: bool
    snapshots: tuple[str, ...]
    paths: Mapping[RecordedVolume, str]  # of the recorded volumes that libvirt finds
    pool_volumes: tuple[str, ...]  # the paths of all volumes in its pool
    deleted_uploads: tuple[str, ...]  # a running VM still has them open, but cannot start again
    data_size: int  # the capacity of its data volume in bytes; 0 if libvirt does not find it
    is_pool_active: bool
    is_network_active: bool

    @property
    def name(self) -> str:
        """The VM's current name in libvirt, or its recorded name if it no longer exists."""
        return self.recorded.name if self.current is None else self.current.findtext("name", "")

    @property
    def disks(self) -> list[Disk]:
        """The disks in use now and at the next start, except the cloud-init seed."""
        documents = [one for one in (self.current, self.stored) if one is not None]
        disks = [disk for one in documents for disk in one.iterfind("devices/disk")]
        by_source: dict[tuple[str, str], Disk] = {}
        for disk in disks:
            chain = tuple(filter(None, map(self._path_of, _sources(disk))))
            if chain and disk.findtext("serial") != "cloudinit":
                target = "".join(one.get("dev", "") for one in disk.iterfind("target"))
                by_source.setdefault((target, chain[0]), Disk(target, chain))
        return list(by_source.values())

    def virsh(self, *command: str) -> Local:
        """Return a step for the user: run this virsh command against the VM's hypervisor."""
        return Local(command=virsh_line(self.recorded.uri, command))

    def _path_of(self, source: Element) -> str:
        for volume, path in self.paths.items():
            if (volume.pool, volume.name) == (source.get("pool"), source.get("volume")):
                return path
        return next(filter(None, map(source.get, ("file", "dev", "volume", "name"))), "")


type Readings = dict[str, LiveVm | HypervisorError]  # by the name of the member


def _sources(disk: Element) -> Iterator[Element]:
    yield from disk.iterfind("source")
    for backing in disk.iterfind("backingStore"):
        yield from _sources(backing)


def read_recorded_domains(desired: Desired) -> dict[str, RecordedDomain]:
    """Return the cluster's VMs in the Pulumi state by member name, or {} if it is unreadable."""
    try:
        return recorded_domains(read_resources(desired.stack, secrets=False), desired.cluster)
    except OperationError:
        return {}


async def read_vms(domains: Collection[RecordedDomain]) -> Readings:
    """Return each VM's live state in libvirt, or the error from reading it, by member name."""
    _, vms = await read_domain_lists((), domains)
    return vms


async def read_domain_lists(
    uris: Collection[str], domains: Collection[RecordedDomain]
) -> tuple[dict[str, DomainList], Readings]:
    """Return the domains of each hypervisor that answers, and the live state of `domains`."""
    domain_lists = {}
    vms: Readings = {}

    async def read(uri: str) -> None:
        own = [domain for domain in domains if domain.uri == uri]
        lists = [DOMAINS, NAMES, RUNNING_NAMES]
        commands = [*lists, ACTIVE_POOLS, ACTIVE_NETWORKS]
        commands += [command for domain in own for command in _commands(domain)]
        try:
            replies = await virsh_batch(uri, list(dict.fromkeys(commands)))
            domain_lists[uri] = DomainList(*map(replies.lines, lists))
            vms.update({domain.member: _live_vm(domain, replies) for domain in own})
        except HypervisorError as error:
            vms.update({domain.member: HypervisorError(str(error)) for domain in own})

    await asyncio.gather(*map(read, {*uris, *(domain.uri for domain in domains)}))
    return domain_lists, dict(sorted(vms.items()))


def _commands(domain: RecordedDomain) -> Iterator[VirshCommand]:
    for volume in domain.volumes:
        yield "pool-refresh", volume.pool  # libvirt does not notice files that others change
        yield "vol-list", volume.pool
        yield "vol-path", "--pool", volume.pool, volume.name
    yield _data_info(domain)
    yield from (("vol-name", upload) for upload in domain.uploads)
    if domain.uuid:
        yield from ((verb, domain.uuid) for verb in ("dumpxml", "dominfo"))
        yield "dumpxml", "--inactive", domain.uuid
        yield "domstate", "--reason", domain.uuid
        yield "snapshot-list", "--name", domain.uuid


def _data_info(domain: RecordedDomain) -> VirshCommand:
    data = domain.volumes[-1]
    return "vol-info", "--bytes", "--pool", data.pool, data.name


@parsing_virsh()
def _live_vm(domain: RecordedDomain, replies: VirshReplies) -> LiveVm:
    is_defined = domain.uuid in replies.lines(DOMAINS)

    def ask(*command: str) -> str:
        return replies.output((*command, domain.uuid)) if is_defined else ""

    def read_xml(*options: str) -> Element | None:
        return fromstring(ask("dumpxml", *options)) if is_defined else None  # noqa: S314  libvirt's

    state, _, reason = ask("domstate", "--reason").partition(" (")
    info, pool = parse_values(ask("dominfo")), domain.volumes[-1].pool
    paths = {
        one: replies.outputs["vol-path", "--pool", one.pool, one.name] for one in domain.volumes
    }
    is_pool_active = pool in replies.lines(ACTIVE_POOLS)
    not_found = [one for one in domain.uploads if "not found" in replies.errors["vol-name", one]]
    return LiveVm(
        recorded=domain,
        current=read_xml(),
        stored=read_xml("--inactive"),
        state=state,
        reason=reason.removesuffix(")"),
        is_persistent=info.get("persistent") != "no",
        has_saved_memory=info.get("managed save") == "yes",
        snapshots=tuple(output_lines(ask("snapshot-list", "--name"))),
        paths={volume: path for volume, path in paths.items() if path},
        pool_volumes=tuple(re.findall(r" (/.*[^ \n])", replies.outputs["vol-list", pool])),
        deleted_uploads=tuple(not_found) if is_pool_active else (),
        data_size=int(parse_values(replies.outputs[_data_info(domain)]).get("capacity", 0)),
        is_pool_active=is_pool_active,
        is_network_active=not domain.network or domain.network in replies.lines(ACTIVE_NETWORKS),
    )
