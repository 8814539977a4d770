"""The hosts of a cluster, VMs and existing hosts, each with its guard."""

from dataclasses import replace
from functools import partial
from itertools import chain

import pulumi
import pulumi_tls as tls

from etcd_cluster.components.component import Component
from etcd_cluster.components.hosts.libvirt import seed, volumes
from etcd_cluster.components.hosts.libvirt.hypervisor import Hypervisor
from etcd_cluster.components.hosts.libvirt.machine import Machine
from etcd_cluster.components.hosts.lifecycle import Lifecycle
from etcd_cluster.components.hosts.ssh import ExistingHost
from etcd_cluster.components.late_spec import LateSpec
from etcd_cluster.components.memory import Memory
from etcd_cluster.components.operation_input import DesiredInput, common_input
from etcd_cluster.config.spec import LibvirtMember, SshMember
from etcd_cluster.operations.stack.renamed import token_prefix
from etcd_cluster.remote.host import SshTarget


class ClusterHosts(Component):
    """The hosts, by the name of their member.

    New VMs boot at the same time, but VMs are replaced one at a time.
    """

    hosts: dict[str, SshTarget]
    lifecycles: dict[str, Lifecycle]
    operator: tls.PrivateKey
    # This component, when it has all its resources: a seed of an earlier release is registered
    # after its VM is known.
    complete: pulumi.Output[pulumi.Resource]
    common_input: DesiredInput  # its `founder` identifies the cluster of this stack

    def __init__(
        self,
        late: LateSpec,
        memory: Memory,
        *,
        sentinel: pulumi.Resource,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        spec = late.spec
        super().__init__("etcd:hosts:Hosts", f"{spec.name}-hosts", opts)
        self._late = late
        self._memory = memory
        self._spec = spec
        self._sentinel = sentinel
        self.hosts = {}
        self.lifecycles = {}
        self._guards: list[pulumi.Resource] = []  # the next machine waits for these
        self.operator = tls.PrivateKey(
            f"{spec.name}-operator-key", algorithm="ED25519", opts=self.child()
        )
        fingerprint = self.operator.public_key_fingerprint_sha256
        self._prefix = fingerprint.apply(partial(token_prefix, spec.name))
        self.common_input = replace(common_input(spec), founder=self._prefix)
        self._hypervisors = {name: self._create_hypervisor(name) for name in spec.used_hypervisors}
        self._machines: dict[str, list[Machine]] = {name: [] for name in self._hypervisors}
        for member in sorted(spec.members):
            self._add_host(member)
        self.complete = self._warn_of_former_seeds()
        if not pulumi.runtime.is_dry_run():
            self._close_volumes()
        self.register_outputs({})

    def _create_hypervisor(self, name: str) -> Hypervisor:
        assert self._spec.image is not None  # noqa: S101  VMs without an image are refused
        return Hypervisor(
            f"{self._spec.name}-{name}",
            self._spec.hypervisors[name],
            self._spec.image,
            prefix=self._prefix,
            opts=self.child(),
        )

    def _add_host(self, member: str) -> None:
        match self._spec.members[member]:
            case LibvirtMember() as declared:
                host = self._create_machine(member, declared).host
            case SshMember():
                host = ExistingHost(
                    member, self._late, self._memory, self.common_input, opts=self.child()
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

    def _create_machine(self, member: str, declared: LibvirtMember) -> Machine:
        machine = Machine(
            member,
            declared,
            self._spec,
            self._hypervisors[declared.hypervisor],
            operator=self.operator,
            after=self._guards,
            opts=self.child(),
        )
        self._machines[declared.hypervisor].append(machine)
        self._guards = []  # the guard of this machine waits for all of them
        return machine

    def _warn_of_former_seeds(self) -> pulumi.Output[pulumi.Resource]:
        """Warns if seeds of earlier releases can hang a refresh. Returns this component then."""

        def warn(members: list[str]) -> pulumi.Resource:
            seed.warn_of_refresh(members)
            return self

        machines = chain.from_iterable(self._machines.values())
        return pulumi.Output.all(*(machine.former_seed for machine in machines)).apply(warn)

    def _close_volumes(self) -> None:
        """Closes the volumes of earlier releases."""
        for hypervisor, machines in self._machines.items():
            close = partial(volumes.close_volumes, self._spec.hypervisors[hypervisor].uri)
            files = [file for machine in machines for file in machine.volumes]
            _: pulumi.Output[None] = pulumi.Output.all(*files).apply(close)
