"""All VMs of a cluster, and their hypervisors."""

from functools import cached_property
from itertools import chain

import pulumi
import pulumi_tls as tls

from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine.stack_state import own_name
from etcd_cluster.components.hosts.libvirt import keys, seed, volumes
from etcd_cluster.components.hosts.libvirt.hypervisor import Hypervisor
from etcd_cluster.components.hosts.libvirt.machine import Machine
from etcd_cluster.components.hosts.permanent_keys import permanent_key
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.hosts import LibvirtMember
from etcd_cluster.stack.run_notes import write_run_note
from etcd_cluster.stack.vms import same_users_topic
from etcd_cluster.state.recorded import SHUTDOWN


class VirtualMachines:
    """Creates the hypervisors and VMs of a cluster.

    This is not a resource, because existing stacks record them directly below `parent`.
    """

    def __init__(
        self,
        late: LateSpec,
        state: RecordedState,
        parent: Component,
        *,
        prefix: pulumi.Output[str],
        operator: tls.PrivateKey,
    ) -> None:
        self._late = late
        self._spec = spec = late.spec
        self._state = state
        self._parent = parent
        self._prefix = prefix
        self._operator = operator
        self._earlier_members = {
            name
            for name, declared in spec.members.items()
            if declared.kind == "libvirt" and keys.is_from_earlier_release(name, state)
        }
        self._hypervisors = {name: self._create_hypervisor(name) for name in spec.used_hypervisors}
        self._machines: dict[str, list[Machine]] = {name: [] for name in self._hypervisors}
        self._note_same_users()

    @property
    def common_key(self) -> tls.PrivateKey:
        """The SSH key that is authorized on all VMs."""
        return self._operator if self._earlier_members else self._ecdsa_key

    @cached_property
    def _ecdsa_key(self) -> tls.PrivateKey:
        return permanent_key(f"{self._spec.name}-login-key", self._parent, self._state)

    def create(
        self, member: str, declared: LibvirtMember, *, after: list[pulumi.Resource]
    ) -> Machine:
        """Create the VM of a member, once the resources in `after` are ready."""
        ecdsa_key = None if member in self._earlier_members else self._ecdsa_key
        machine = Machine(
            member,
            declared,
            self._spec,
            self._hypervisors[declared.hypervisor],
            logins=keys.LoginKeys(operator=self._operator, ecdsa=ecdsa_key),
            state=self._state,
            after=after,
            opts=self._parent.child(),
        )
        self._machines[declared.hypervisor].append(machine)
        return machine

    def finish(self) -> pulumi.Output[None]:
        """Check the volumes, and warn about VMs that still use an old CloudInitDisk resource.

        A preview skips the check. The result resolves when all those resources are registered.
        """
        if not pulumi.runtime.is_dry_run():
            self._check_volumes()
        machines = chain.from_iterable(self._machines.values())
        previous_seeds = pulumi.Output.all(*(machine.previous_seed for machine in machines))
        return previous_seeds.apply(seed.warn_of_refresh)

    def _note_same_users(self) -> None:
        """Tell the commands of this run if no VM has another SSH user than the configured one."""
        inputs = [
            self._state.recorded_input(f"-{name}{SHUTDOWN}") for name in self._spec.vm_members
        ]
        users = {member.host["user"] for one in inputs for member in one.members}
        if users <= {self._spec.machine.user}:
            write_run_note(same_users_topic(own_name(), self._spec.name))

    def _create_hypervisor(self, name: str) -> Hypervisor:
        return Hypervisor(
            name,
            self._late,
            self._state,
            prefix=self._prefix,
            opts=self._parent.child(),
        )

    def _check_volumes(self) -> None:
        for hypervisor, machines in self._machines.items():
            base = self._hypervisors[hypervisor].base
            private = [file for machine in machines for file in machine.volumes]
            shared = [file for file in (base.image, base.kernel, base.initrd) if file is not None]
            arguments = pulumi.Output.all(self._spec.hypervisors[hypervisor].uri, private, shared)
            _: pulumi.Output[None] = arguments.apply(lambda known: volumes.check_volumes(*known))
