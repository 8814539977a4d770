"""Finds the domains and volumes of a cluster in the state of its stack. Pure."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.recorded import (
    HYPERVISOR,
    LOCAL_COMMAND,
    SHUTDOWN,
    RecordedInput,
    RecordedResource,
    Resources,
    find_resource,
    of_type,
)

DOMAIN = "libvirt:index/domain:Domain"
VOLUME = "libvirt:index/volume:Volume"
SHORT = 12  # hex digits of a checksum in the name of a volume
TARGETS = {"root": "vda", "data": "vdb"}  # the disk of the domain for each volume


class RecordedVolume(NamedTuple):
    """The root volume or the data volume of a VM."""

    kind: str  # a key of TARGETS
    pool: str
    name: str


@dataclass(frozen=True, kw_only=True)
class RecordedDomain:
    """The VM of one member, as the last run or refresh has recorded it."""

    member: str
    hypervisor: str  # its name in the configuration
    uri: str
    uuid: str  # empty if a refresh has found that the domain is gone
    name: str
    volumes: tuple[RecordedVolume, ...]
    uploads: tuple[str, ...]  # the IDs of the other volumes that it needs to start
    memory: int  # MiB
    vcpus: int
    mac: str
    network: str  # empty for a bridge
    bridge: str


def recorded_domains(resources: Resources, cluster: str) -> dict[str, RecordedDomain]:
    """Return the VM of each member that has a data volume, by the name of the member."""
    domains = {}
    for member in data_volumes(resources, cluster):
        if hypervisor := hypervisor_of(member, resources, cluster):
            domains[member] = _recorded_domain(member, hypervisor, resources, cluster)
    return domains


def with_recorded_users(desired: Desired, resources: Resources) -> Desired:
    """Return `desired` with the SSH user that each existing VM has, whatever `machine.user` says.

    A VM gets another user only when it is replaced, and so does its `shutdown` resource.
    """

    def with_user(member: DesiredMember) -> DesiredMember:
        name = f"{desired.cluster}-{member.name}{SHUTDOWN}"
        shutdown = find_resource(resources, LOCAL_COMMAND, name)
        recorded = (
            () if shutdown.pendingReplacement else RecordedInput.parse(shutdown.stdin).members
        )
        if not (member.data_volume and recorded and recorded[0].address == member.address):
            return member
        return copy_with(member, host=copy_with(member.host, user=recorded[0].host["user"]))

    return copy_with(desired, members=tuple(map(with_user, desired.members)))


def same_users_topic(stack: str, cluster: str) -> str:
    """Return the topic of the run note that all VMs have the configured user. It saves exports."""
    return f"users of the VMs of {stack}, cluster {cluster}"


def data_volumes(resources: Resources, cluster: str) -> dict[str, RecordedResource]:
    """Return the recorded data volumes of the cluster, by the name of the member."""
    volumes = {}
    for volume in of_type(resources, VOLUME):
        if member := re.fullmatch(rf"{re.escape(cluster)}-(.+)-data", volume.name):
            volumes[member[1]] = volume
    return volumes


def hypervisor_of(member: str, resources: Resources, cluster: str) -> str:
    """Return the name of the hypervisor that hosts the member's VM per the Pulumi state, or ""."""
    root = find_resource(resources, VOLUME, f"{cluster}-{member}-root")
    base = root.outputs.get("baseVolumeId", "")
    names = [
        one.name.removeprefix(f"{cluster}-")
        for one in of_type(resources, HYPERVISOR)
        if one.name.startswith(f"{cluster}-") and re.search(rf"-{one.name}-\w{{{SHORT}}}$", base)
    ]
    return max(names, key=len, default="")


def uploads_of(member: str, resources: Resources, cluster: str) -> tuple[str, ...]:
    """Return the IDs of a VM's image, kernel, initrd and seed, which Pulumi can upload again."""
    root = find_resource(resources, VOLUME, f"{cluster}-{member}-root").outputs
    domain = find_resource(resources, DOMAIN, f"{cluster}-{member}-domain").outputs
    seed = (domain.get("cloudinit") or "").rpartition(";seed")[0]
    ids = (root.get("baseVolumeId"), domain.get("kernel"), domain.get("initrd"), seed)
    return tuple(filter(None, ids))


def _recorded_domain(
    member: str, hypervisor: str, resources: Resources, cluster: str
) -> RecordedDomain:
    def outputs(kind: str, name: str) -> Mapping[str, Any]:
        return find_resource(resources, kind, f"{cluster}-{name}").outputs

    domain = outputs(DOMAIN, f"{member}-domain")
    [interface, *_] = domain.get("networkInterfaces") or [{}]
    volumes = {kind: outputs(VOLUME, f"{member}-{kind}") for kind in TARGETS}
    return RecordedDomain(
        member=member,
        hypervisor=hypervisor,
        uri=outputs(HYPERVISOR, hypervisor).get("uri", ""),
        uuid=domain.get("id", ""),
        name=domain.get("name", ""),
        volumes=tuple(
            RecordedVolume(kind, volume.get("pool", ""), volume.get("name", ""))
            for kind, volume in volumes.items()
        ),
        uploads=uploads_of(member, resources, cluster),
        memory=int(domain.get("memory", 0)),
        vcpus=int(domain.get("vcpu", 0)),
        mac=interface.get("mac", "").lower(),
        network=interface.get("networkName", ""),
        bridge=interface.get("bridge", ""),
    )
