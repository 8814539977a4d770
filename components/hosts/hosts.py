"""The hosts of a cluster, VMs and existing hosts, each with its guard."""

from functools import partial
from typing import Any

import pulumi
import pulumi_tls as tls

from etcd_cluster.components.component import Component
from etcd_cluster.components.hosts.libvirt import seed, volumes
from etcd_cluster.components.hosts.libvirt.hypervisor import Hypervisor
from etcd_cluster.components.hosts.libvirt.machine import Machine
from etcd_cluster.components.hosts.lifecycle import Lifecycle
from etcd_cluster.components.hosts.ssh import Existing
from etcd_cluster.config.spec import ClusterSpec, LibvirtMember, SshMember
from etcd_cluster.remote.host import SshTarget

STAMP = slice(
    0, 8
)  # of the operator key's fingerprint: distinguishes clusters with the same name on a hypervisor


class ClusterHosts(Component):
    """The hosts, by the name of their member. New VMs boot at the same time, but VMs are replaced one at a time."""

    hosts: dict[str, SshTarget]
    lifecycles: dict[str, Lifecycle]
    # This component, when it has all its resources: a seed of an earlier release is registered after its VM is known.
    complete: pulumi.Output[pulumi.Resource]
    cluster: dict[
        str, Any
    ]  # the input of operations; its key `founder` identifies the cluster of this stack

    def __init__(
        self,
        spec: ClusterSpec,
        cluster: dict[str, Any],
        *,
        sentinel: pulumi.Resource,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:hosts:Hosts", f"{spec.name}-hosts", opts)
        self.spec, self.sentinel = spec, sentinel
        self.hosts, self.lifecycles = {}, {}
        self._before: list[pulumi.Resource] = []  # the guards that the next machine waits for
        self.operator = tls.PrivateKey(
            f"{spec.name}-operator-key", algorithm="ED25519", opts=self.child()
        )
        stamp = self.operator.public_key_fingerprint_sha256.apply(_plain_stamp)
        self.prefix = pulumi.Output.concat(spec.name, "-", stamp)
        self.cluster = cluster | {"founder": self.prefix}
        self.hypervisors = {name: self._hypervisor(name) for name in spec.used_hypervisors}
        self._machines: dict[str, list[Machine]] = {name: [] for name in self.hypervisors}
        for member in sorted(spec.members):
            self._host(member)
        self._watch_volumes()
        self.register_outputs({})

    def _hypervisor(self, name: str) -> Hypervisor:
        assert self.spec.image is not None  # noqa: S101  configuration refuses VMs without an image
        return Hypervisor(
            f"{self.spec.name}-{name}",
            self.spec.hypervisors[name],
            self.spec.image,
            prefix=self.prefix,
            opts=self.child(),
        )

    def _host(self, member: str) -> None:
        match self.spec.members[member]:
            case LibvirtMember() as declared:
                machine = Machine(
                    member,
                    declared,
                    self.spec,
                    self.hypervisors[declared.hypervisor],
                    operator=self.operator,
                    after=self._before,
                    opts=self.child(),
                )
                self._machines[declared.hypervisor].append(machine)
                host = machine.host
                self._before = []  # its own guard waits for all of these
            case SshMember() as declared:
                host = Existing(member, declared, self.spec, self.cluster, opts=self.child()).host
        self.hosts[member] = host
        self.lifecycles[member] = Lifecycle(
            f"{self.spec.name}-{member}-lifecycle",
            host,
            self.cluster,
            sentinel=self.sentinel,
            opts=self.child(),
        )
        self._before = [*self._before, self.lifecycles[member].guard]

    def _watch_volumes(self) -> None:
        """Closes the volumes of earlier releases, and warns if their seeds can hang a refresh."""
        former = [
            machine.former_seed for machines in self._machines.values() for machine in machines
        ]
        self.complete = pulumi.Output.all(*former).apply(self._warned)
        if not pulumi.runtime.is_dry_run():
            for name, machines in self._machines.items():
                files = pulumi.Output.all(
                    *(volume for machine in machines for volume in machine.volumes)
                )
                _: pulumi.Output[None] = files.apply(
                    partial(volumes.close_volumes, self.spec.hypervisors[name].uri)
                )

    def _warned(self, former: list[str]) -> pulumi.Resource:
        seed.warn_of_refresh(former)
        return self


def _plain_stamp(fingerprint: str) -> str:
    return "".join(c for c in fingerprint.removeprefix("SHA256:").lower() if c.isalnum())[STAMP]
