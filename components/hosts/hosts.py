"""Creates the hosts of a cluster (VMs and existing hosts), each with its lifecycle commands."""

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

import pulumi
import pulumi_tls as tls

from etcd_cluster.components.bridge.operation_input import DesiredInput, common_input
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.departures import Departures
from etcd_cluster.components.hosts.guards import urgent_vms
from etcd_cluster.components.hosts.lifecycle import Lifecycle
from etcd_cluster.components.hosts.permanent_keys import permanent_key
from etcd_cluster.components.hosts.ssh import ExistingHost
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.hosts import LibvirtMember, SshMember
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack.renamed import token_prefix
from etcd_cluster.state.recorded import HYPERVISOR, of_type
from etcd_cluster.state.replacement_order import replacement_order

if TYPE_CHECKING:
    from etcd_cluster.components.hosts.libvirt.all_vms import VirtualMachines


def without_deleted_vms(spec: ClusterSpec, state: RecordedState) -> RecordedState:
    """Return the state without the domains whose replacement has failed."""
    if not spec.vm_members:
        return state
    from etcd_cluster.components.hosts.libvirt import survey  # noqa: PLC0415  only for VMs

    return survey.without_pending_domains(spec, state)


async def check_before_vms(spec: ClusterSpec, state: RecordedState) -> list[str]:
    """Check the hypervisors and the VMs that this run changes. Return warnings or raise RunError.

    The libvirt modules are imported only if the cluster has VMs, to save time.
    """
    if not spec.used_hypervisors and not of_type(state.resources, HYPERVISOR):
        return []
    from etcd_cluster.components.hosts.libvirt import (  # noqa: PLC0415
        live_domains,
        misplaced_vms,
        preflight,
        protected_volumes,
        survey,
    )

    if spec.used_hypervisors:
        await preflight.refuse_unfit_hypervisors(spec, state)
    vms = await survey.survey_vms(spec, state)
    await misplaced_vms.refuse_misplaced_vms(vms, spec, state)
    live_domains.report_enlarged_volumes(spec, state)
    cautions = live_domains.check_live_domains(vms.live_vms, spec, state)
    await protected_volumes.refuse_protected_volumes(spec, state)
    for caution in () if pulumi.runtime.is_dry_run() else cautions:
        messages.warn(caution)
    return cautions


class ClusterHosts(Component):
    """The hosts of all members, by member name.

    New VMs boot in parallel, but existing VMs are replaced one at a time.
    """

    hosts: dict[str, SshTarget]
    lifecycles: dict[str, Lifecycle]
    operator: tls.PrivateKey
    vm_key: tls.PrivateKey  # authorized on all VMs
    # This component, once all its resources are registered. An earlier release's seed is registered
    # only after its VM is known.
    complete: pulumi.Output[pulumi.Resource]
    common_input: DesiredInput  # its `founder` identifies the cluster of this stack

    def __init__(
        self,
        late: LateSpec,
        state: RecordedState,
        departures: Departures,
        *,
        sentinel: pulumi.Resource,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        spec = late.spec
        super().__init__("etcd:hosts:Hosts", f"{spec.name}-hosts", opts)
        self._late = late
        self._state = state
        self._spec = spec
        self._sentinel = sentinel
        self.departures = departures
        self.hosts = {}
        self.lifecycles = {}
        self._guards: list[pulumi.Resource] = []  # the next machine waits for these
        self.operator = permanent_key(f"{spec.name}-operator-key", self, state, is_ed25519=True)
        fingerprint = self.operator.public_key_fingerprint_sha256
        prefix = fingerprint.apply(partial(token_prefix, spec.name))
        self.common_input = replace(common_input(spec), founder=prefix)
        self._machines = self._create_hypervisors(prefix) if spec.used_hypervisors else None
        self.vm_key = self._machines.common_key if self._machines else self.operator
        for member in replacement_order(spec.members, urgent_vms(spec, state)):
            self._add_host(member)
        self.hosts = dict(sorted(self.hosts.items()))  # no input may depend on that order
        finished = self._machines.finish() if self._machines else pulumi.Output.from_input(None)
        self.complete = finished.apply(lambda _: self)
        self.register_outputs({})

    def _create_hypervisors(self, prefix: pulumi.Output[str]) -> VirtualMachines:
        # Pulumi's package for libvirt is slow to import.
        from etcd_cluster.components.hosts.libvirt.all_vms import VirtualMachines  # noqa: PLC0415

        return VirtualMachines(self._late, self._state, self, prefix=prefix, operator=self.operator)

    def _add_host(self, member: str) -> None:
        match self._spec.members[member]:
            case LibvirtMember() as declared:
                assert self._machines is not None  # noqa: S101  this member uses a hypervisor
                host = self._machines.create(member, declared, after=self._guards).host
                self._guards = []  # the guard of this machine waits for all of them
            case SshMember():
                host = ExistingHost(
                    member, self._late, self._state, self.common_input, opts=self.child()
                ).host
        lifecycle = Lifecycle(
            f"{self._spec.name}-{member}-lifecycle",
            host,
            self.common_input,
            sentinel=self._sentinel,
            opts=self.child(),
        )
        self.hosts[member] = host
        self.lifecycles[member] = lifecycle
        self._guards.append(lifecycle.guard)
