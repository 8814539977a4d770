"""Reads the hypervisors once before a run, and classifies each VM for the guards.

A run that keeps all VMs where they are asks no hypervisor.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.components.engine import stack_state
from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm, recorded_prefix
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors import drift, live
from etcd_cluster.hypervisors.placement import Placement, VmRecord, classify
from etcd_cluster.stack import export
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.vms import DOMAIN, RecordedDomain, recorded_domains
from etcd_cluster.state.recorded import of_type


@dataclass(frozen=True, kw_only=True)
class VmSurvey:
    """The VMs of a cluster before a run, by the name of the member."""

    records: Mapping[str, VmRecord]
    placements: Mapping[str, Placement]
    domain_lists: Mapping[str, live.DomainList]  # by URI
    live_vms: live.Readings  # those to compare with the state

    def members(self, *placements: Placement) -> tuple[str, ...]:
        """Return the members whose VMs have one of these placements."""
        return tuple(name for name, one in self.placements.items() if one in placements)


async def survey_vms(spec: ClusterSpec, state: RecordedState) -> VmSurvey:
    """Classify all VMs, with at most one call of virsh for each hypervisor."""
    names = spec.vm_members if recorded_prefix(state) else ()
    records = {name: RecordedVm(name, spec, state).record for name in names}
    uris = {uri for record in records.values() for uri in record.uris_to_read}
    domain_lists, vms = await live.read_domain_lists(uris, _compared_domains(spec, state))
    placements = {name: classify(record, domain_lists) for name, record in records.items()}
    return VmSurvey(records=records, placements=placements, domain_lists=domain_lists, live_vms=vms)


def _compared_domains(spec: ClusterSpec, state: RecordedState) -> list[RecordedDomain]:
    """Return the VMs that this run replaces or deletes, and those that share a new VM's image."""
    if drift.CHECK in spec.configuration.preflight.skip or not current_run().applies_configuration:
        return []
    created = _created_vms(spec, state)
    busy = {spec.vm_members[name].hypervisor for name in created}
    domains = []
    for name, domain in recorded_domains(state.resources, state.cluster).items():
        if name in created or name not in spec.vm_members or domain.hypervisor in busy:
            configured = spec.hypervisors.get(domain.hypervisor)
            domains.append(replace(domain, uri=configured.uri) if configured else domain)
    return domains


def without_pending_domains(spec: ClusterSpec, state: RecordedState) -> RecordedState:
    """Return the state without the domains that Pulumi has deleted but failed to replace.

    They then count as deleted, and are created first. The engine reports them like existing ones,
    also after a refresh. Only an export tells them apart, so only a run that creates a VM looks.
    """
    if not of_type(state.resources, DOMAIN) or not _created_vms(spec, state):
        return state
    try:
        exported = export.read_resources(stack_state.own_name(), secrets=False)
    except OperationError:
        return state  # `refuse_unreadable_state` reports it
    pending = {one.urn for one in of_type(exported, DOMAIN) if one.pendingReplacement}
    return replace(state, resources=[one for one in state.resources if one.urn not in pending])


def _created_vms(spec: ClusterSpec, state: RecordedState) -> list[str]:
    return [name for name in spec.vm_members if RecordedVm(name, spec, state).work.domain]
