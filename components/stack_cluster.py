"""`EtcdCluster`: a stack's only cluster, read from its configuration and exported as outputs."""

from collections.abc import Mapping
from typing import Any, Unpack
from weakref import WeakSet

import pulumi

from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.components.arguments import EtcdClusterArgs
from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.components.common.spec_with_outputs import LateSpec, read_arguments
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.stack_state import export_last_outputs
from etcd_cluster.components.engine.tracebacks import end_without_traceback
from etcd_cluster.components.outputs.etcdctl import etcdctl_output
from etcd_cluster.components.outputs.monitoring import prometheus_outputs
from etcd_cluster.components.outputs.next_steps import next_steps
from etcd_cluster.components.outputs.stack_outputs import StackOutputs
from etcd_cluster.components.pki.certificates import KeyPair
from etcd_cluster.components.program import Cluster, refuse_inside_apply
from etcd_cluster.components.stack.editor_schema import refresh_schema
from etcd_cluster.components.stack.lost_file import refuse_lost_file
from etcd_cluster.components.stack.neighbours import advice_for_stack
from etcd_cluster.components.stack.recorded_state import read_recorded_state
from etcd_cluster.config.certificates import ADMIN
from etcd_cluster.config.load import READ_PLAIN, has_name_and_members, load_spec
from etcd_cluster.config.namespace import key_path
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.state.recorded import LastRun

TITLE = "EtcdCluster"
USE_CLUSTER = f"from etcd_cluster import Cluster ({manual_page('component')})"

# One process can run several stacks.
_stacks_with_cluster: WeakSet[pulumi.Resource] = WeakSet()


class ComponentWithStackOutputs(Cluster):
    """A `Cluster` that also exports its history and settings as stack outputs, for other stacks."""

    def __init__(self, late: LateSpec) -> None:
        name = late.spec.name
        state = read_recorded_state(name, name, wants_stack=True)
        self.parts = self._create(name, late, state, pulumi.ResourceOptions())
        self.stack_outputs = StackOutputs(
            prints_plan=late.spec.configuration.probe and pulumi.runtime.is_dry_run(),
            is_first_run=state.last == LastRun(),
            cluster_id=self.parts.rollout.cluster_id,
        )
        if current_run().is_refresh:
            export_last_outputs()
        for output in state.outputs:
            self.stack_outputs.export(output, self._remembered[output])


class EtcdCluster:
    """The whole program of a stack with one cluster. It is not a component, but creates a Cluster.

    Without arguments the cluster is the one that the stack's configuration describes
    (`etcd-cluster:name` and so on). Arguments replace this configuration. They have the same keys
    and values. For Outputs as arguments, resource options or several clusters, use `Cluster`.
    """

    cluster_id: pulumi.Output[str]
    waiting: pulumi.Output[list[str]]  # members that wait for `pause_after`
    endpoints: list[str]  # client URLs
    members: dict[str, dict[str, str]]  # name to `address`, `peer_url` and `client_url`
    ca_certificate: pulumi.Output[str]  # of the CA for the client port
    clients: dict[str, KeyPair]  # by name; always includes `admin`
    operator_key: pulumi.Output[str]  # the SSH key for the VMs, in OpenSSH format
    kubeadm_external_etcd: str
    # The files and settings that control plane nodes need, by their location.
    control_plane: pulumi.Output[dict[str, str]]
    etcdctl: str
    # The expiry time of each certificate, plus `phase` during a CA rotation.
    certificates: dict[str, pulumi.Output[str]]
    # Outputs for Prometheus, by name; empty unless members serve metrics on their addresses.
    monitoring: dict[str, Any]
    backup_password: pulumi.Output[str] | None  # of the restic repository; None without `backup`
    what_next: pulumi.Output[list[str]]  # what exists, and what to do next
    # The result of the last run. Pulumi sorts outputs by name, so a run ends with this one.
    what_was_done: pulumi.Output[list[str]]

    def __init__(self, **arguments: Unpack[EtcdClusterArgs]) -> None:
        _refuse_second_cluster()
        end_without_traceback()
        refuse_inside_apply(TITLE)
        with advice_for_stack():
            late = _read_plain_arguments(arguments) if arguments else _read_configuration()
        component = ComponentWithStackOutputs(late)
        self._stack_outputs = component.stack_outputs
        parts = component.parts
        spec = late.spec
        self.cluster_id = parts.rollout.cluster_id
        self.waiting = parts.rollout.waiting
        self.endpoints = outputs.endpoints(spec.etcd_members)
        self.members = outputs.member_outputs(spec.etcd_members)
        self.ca_certificate = parts.pki.ca_certificate
        self.clients = dict(parts.pki.clients)
        self.operator_key = parts.hosts.vm_key.private_key_openssh
        self.kubeadm_external_etcd = parts.kubeadm_external_etcd(spec)
        self.control_plane = parts.control_plane(spec)
        self.etcdctl = etcdctl_output(spec, parts.client_directories[ADMIN])
        self.backup_password = parts.password if spec.backup else None
        self.monitoring = prometheus_outputs(spec)
        self.certificates = parts.expiries
        self.what_next = self.cluster_id.apply(lambda _: next_steps(spec))
        self.what_was_done = parts.result
        self.cluster_id.apply(lambda _: refresh_schema())  # a refused run changes nothing

    def export(self) -> None:
        """Export the attributes as stack outputs with the same names."""
        export = self._stack_outputs.export
        admin = self.clients[ADMIN]
        clients = {name: pair.files for name, pair in self.clients.items()}
        export("cluster_id", self.cluster_id)
        export("waiting", self.waiting)
        export("endpoints", self.endpoints)
        export("members", self.members)
        export("ca_certificate", self.ca_certificate)
        export("admin_certificate", admin.certificate)
        export("admin_key", admin.key)
        export("operator_key", self.operator_key)
        export("clients", clients)
        export("kubeadm_external_etcd", self.kubeadm_external_etcd)
        export("control_plane", self.control_plane)
        export("etcdctl", self.etcdctl)
        export("certificates", self.certificates)
        export("what_next", self.what_next)
        export("what_was_done", self.what_was_done)
        if self.backup_password is not None:
            export("backup_password", self.backup_password)
        for name, value in self.monitoring.items():
            export(name, value)


def _refuse_second_cluster() -> None:
    stack = pulumi.runtime.get_root_resource()
    if stack is None:
        return  # no Pulumi program runs: the first resource reports this
    if stack in _stacks_with_cluster:
        raise messages.run_error(
            f"the stack {pulumi.get_stack()} has an EtcdCluster already. "
            f"For a second cluster in this stack, use Cluster: {USE_CLUSTER}.\n"
            + with_commands(
                "Or create another stack in the project directory", "pulumi stack init NAME"
            )
        )
    _stacks_with_cluster.add(stack)


def _read_configuration() -> LateSpec:
    if not has_name_and_members():
        refuse_lost_file()
    return LateSpec(spec=load_spec(messages.warn), title=f"Pulumi.{pulumi.get_stack()}.yaml")


def _read_plain_arguments(arguments: Mapping[str, Any]) -> LateSpec:
    """Parse the arguments, and raise RunError for Outputs, which `EtcdCluster` does not support."""
    if "opts" in arguments:
        raise messages.run_error(f"{TITLE} has no resource options, but Cluster has: {USE_CLUSTER}")
    late = read_arguments(TITLE, arguments)
    for place in late.outputs:
        raise messages.run_error(
            f"the argument {key_path(place)} of {TITLE} is an Output. "
            f"Only Cluster takes Outputs: {USE_CLUSTER}. "
            f"If the value is in the configuration, {READ_PLAIN}"
        )
    return late
