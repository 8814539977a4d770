"""The hypervisor preflight: finds all problems before anything is created."""

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors import machine_checks, network_checks, reservations
from etcd_cluster.hypervisors.facts import HypervisorFacts
from etcd_cluster.hypervisors.image_checks import ImageFacts, check_image
from etcd_cluster.hypervisors.images import read_image
from etcd_cluster.hypervisors.plugin import find_plugin, plugin_error
from etcd_cluster.hypervisors.plugin_checks import check_plugin
from etcd_cluster.hypervisors.read import Interest, Reading, read_hypervisors
from etcd_cluster.hypervisors.virsh import HypervisorError
from etcd_cluster.hypervisors.work import HypervisorWork, VmWork
from etcd_cluster.preflight.finding import Finding


@dataclass(frozen=True, kw_only=True)
class HypervisorReport:
    """The result of the preflight."""

    findings: Sequence[Finding]  # their `host` is the name of a hypervisor
    unread: Mapping[str, HypervisorError]  # the errors of virsh, by the name of the hypervisor
    reservations: Sequence[str]  # sentences about the DHCP reservations that the run adds


async def check_hypervisors(
    spec: ClusterSpec, vms: Mapping[str, VmWork], prefix: str = ""
) -> HypervisorReport:
    """Read the hypervisors, and report the problems that would prevent creating the `vms`."""
    used = [spec.hypervisors[name] for name in spec.used_hypervisors]
    interests = {
        uri: Interest(
            pools={one.pool for one in used if one.uri == uri},
            bridges={one.bridge for one in used if one.uri == uri and one.bridge},
        )
        for uri in {one.uri for one in used}
    }
    readings = await read_hypervisors(interests)
    readable = [uri for uri, facts in readings.items() if isinstance(facts, HypervisorFacts)]
    errors = {}
    if (program := find_plugin()) and "plugin" not in spec.configuration.preflight.skip:
        texts = await asyncio.gather(*(plugin_error(program, uri) for uri in readable))
        errors = dict(zip(readable, texts, strict=True))
    return evaluate_readings(spec, vms, readings, errors, prefix)


def evaluate_readings(
    spec: ClusterSpec,
    vms: Mapping[str, VmWork],
    readings: Mapping[str, Reading],
    plugin_errors: Mapping[str, str],
    prefix: str = "",
) -> HypervisorReport:
    """Check hypervisors, given their facts and the libvirt plugin's connection errors by URI."""
    works, unread = [], {}
    for name in spec.used_hypervisors:
        facts = readings[spec.hypervisors[name].uri]
        own = {one: vm for one, vm in vms.items() if spec.vm_members[one].hypervisor == name}
        if isinstance(facts, HypervisorFacts):
            work = HypervisorWork(name=name, cluster=spec, facts=facts, vms=own, prefix=prefix)
            works.append(work)
        else:
            unread[name] = facts
    image = read_image(spec.vm_image, searches=any(map(machine_checks.cannot_reach_mirror, works)))
    return HypervisorReport(
        findings=[
            copy_with(finding, host=work.name)
            for work in works
            for finding in (
                *check_plugin(work, plugin_errors.get(work.spec.uri)),
                *_findings(work, image, vms),
            )
            if finding.check not in spec.configuration.preflight.skip
        ],
        unread=unread,
        reservations=list(filter(None, map(_reservation_text, works))),
    )


def _findings(
    work: HypervisorWork, image: ImageFacts, all_vms: Mapping[str, VmWork]
) -> Iterator[Finding]:
    if work.created:
        yield from machine_checks.check_accelerator(work)
        yield from machine_checks.check_pool(work, image)
        yield from machine_checks.check_autostart(work)
        yield from machine_checks.check_memory(work)
        yield from machine_checks.check_nftables(work, image)
        yield from network_checks.check_network(work)
        yield from network_checks.check_reach(work)
        yield from network_checks.check_forwarding(work)
    if any(vm.root_volume for vm in work.vms.values()):
        findings = check_image(work.cluster, image)
        yield from (one for one in findings if one.level == "error" or not work.is_image_proven)
    yield from network_checks.check_other_vms(work, all_vms)


def _reservation_text(work: HypervisorWork) -> str:
    network = work.network
    if network is None:
        return ""
    addresses = [
        f"{work.reservation(name).address} ({name})"
        for name, vm in work.vms.items()
        if vm.reservation and reservations.is_missing(network, work.reservation(name))
    ]
    if not addresses:
        return ""
    return (
        f"'pulumi up' reserves {', '.join(addresses)} in the DHCP of {network.title} "
        f"on {work.name}. An address is freed with its VM"
    )
