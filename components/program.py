"""The cluster of a stack, from its hosts to its outputs. Each statement of `__init__` is a stage."""

import signal
import threading
from typing import Any
from weakref import WeakSet

import pulumi

from etcd_cluster.components import (
    client_files,
    default_profile,
    last_backup,
    outputs,
    promotion,
    protection,
    recovery_sheet,
    stack_state,
)
from etcd_cluster.components.cluster.cluster import Cluster
from etcd_cluster.components.component import short_stack_traces
from etcd_cluster.components.hosts.hosts import ClusterHosts
from etcd_cluster.components.hosts.installed import installations
from etcd_cluster.components.hosts.ownership import Ownership
from etcd_cluster.components.hosts.preflight import Preflight
from etcd_cluster.components.members.backup import backup_password
from etcd_cluster.components.members.member import member_files
from etcd_cluster.components.members.release import warn_of_known_faults
from etcd_cluster.components.monitoring import prometheus_outputs
from etcd_cluster.components.operation import (
    cluster_input,
    network_input,
    preflight_input,
    rollout_input,
)
from etcd_cluster.components.pki import copies, rotation
from etcd_cluster.components.pki.certificates import KeyPair
from etcd_cluster.components.pki.pki import Pki
from etcd_cluster.components.private_files import WriteGate
from etcd_cluster.config.load import load_spec

_stacks: WeakSet[pulumi.Resource] = (
    WeakSet()
)  # that have a cluster; one process can run several stacks


class EtcdCluster:
    """Creates and operates the etcd cluster of the current stack.

    Without arguments the cluster is the one that the stack's configuration describes (`etcd-cluster:name` and so on).
    Arguments replace this configuration. They have the same keys and values: `EtcdCluster(name="production",
    release={"version": "3.6.18", "url": ..., "sha256": ...}, members={"m1": {"kind": "ssh", ...}})`.
    """

    cluster_id: pulumi.Output[str]
    waiting: pulumi.Output[list[str]]  # members that wait for `pause_after`
    endpoints: list[str]  # client URLs
    members: dict[str, dict[str, str]]  # name to `address`, `peer_url` and `client_url`
    ca_certificate: pulumi.Output[
        str
    ]  # of the authority that signs the certificates of the client port
    clients: dict[str, KeyPair]  # by name; there always is `admin`
    operator_key: pulumi.Output[str]  # opens the VMs of the cluster; in OpenSSH's form
    kubeadm_external_etcd: str
    control_plane: pulumi.Output[
        dict[str, str]
    ]  # what control plane nodes have from this cluster, by place
    etcdctl: str
    certificates: dict[
        str, pulumi.Output[str]
    ]  # when each certificate expires; while authorities are renewed, `phase`
    monitoring: dict[
        str, Any
    ]  # outputs for Prometheus, by name; empty unless members serve metrics on their addresses
    backup_password: pulumi.Output[str] | None  # of the restic repository; None without `backup`

    @short_stack_traces()
    def __init__(self, **arguments: Any) -> None:  # noqa: ANN401  what a configuration can have
        _only_one()
        end_without_traceback()
        last = stack_state.last_outputs(pulumi.get_stack())
        protection.record_version(last)
        spec = default_profile.with_default_profile(load_spec(arguments or None), last)
        warn_of_known_faults(spec.version)
        promotion.check_changes(spec, last)
        common = cluster_input(spec)
        sentinel = protection.create_sentinel(spec)
        name = protection.checked_name(spec, sentinel)
        hosts = ClusterHosts(spec, common, sentinel=sentinel)
        installed = installations(spec, hosts.hosts)
        checked = Preflight(spec, common, hosts.hosts, installed).hosts
        ready = Ownership(spec, hosts.cluster, checked).hosts
        pki = Pki(spec, rotation.rotation_phases(spec, last))
        password = backup_password(spec, hosts.operator.private_key_pem)
        members = member_files(
            spec, ready, pki.issuers, password, copies.record_copies(spec, last, pki), installed
        )
        live = (
            hosts.cluster
            | network_input(spec)
            | rollout_input(spec, pki.renewal)
            | preflight_input(spec)
        )
        cluster = Cluster(
            spec.name,
            live,
            hosts.hosts,
            hosts.lifecycles,
            members,
            sentinel=sentinel,
            probe=spec.probe,
        )
        cluster.preview(name)
        promotion.record_history(spec, last, cluster)
        rotation.record_phase(last, pki.renewal, cluster)
        removal = client_files.remove_with_stack(spec.name, pulumi.get_stack(), after=cluster)
        everything: protection.Resources = [
            sentinel,
            hosts,
            hosts.complete,
            pki,
            *members.values(),
            cluster,
            removal,
        ]
        protection.protect_data(
            spec, *everything, *last_backup.back_up_on_destroy(spec, hosts, password, *everything)
        )
        gate = WriteGate(has_cluster="cluster_id" in last, cluster_id=cluster.cluster_id)
        former_ca = last.get("ca_certificate", "")
        files = client_files.write_after_gate(
            pulumi.get_stack(), pki.issuers.client.trusted, pki.clients, gate, former_ca=former_ca
        )
        recovery_sheet.write_after_gate(spec, password, gate)

        self.cluster_id, self.waiting = cluster.cluster_id, cluster.waiting
        self.endpoints = [member.client_url for member in spec.etcd_members]
        self.members = outputs.member_outputs(spec.etcd_members)
        self.ca_certificate, self.clients = pki.issuers.client.trusted, dict(pki.clients)
        self.operator_key = hosts.operator.private_key_openssh
        kubernetes = spec.kubernetes_client
        self.kubeadm_external_etcd = outputs.kubeadm_external_etcd(
            spec.etcd_members, files[kubernetes]
        )
        self.control_plane = pki.control_plane(spec, files[kubernetes])
        self.etcdctl = outputs.etcdctl_command(
            spec.release.etcdctl, spec.etcd_members, files["admin"]
        )
        self.backup_password, self.monitoring = (
            password if spec.backup else None,
            prometheus_outputs(spec),
        )
        self.certificates = pki.not_after | {
            k: v for m in members.values() for k, v in m.not_after.items()
        }

    def export(self) -> None:
        """Makes all of this the outputs of the stack, under the names of the attributes."""
        admin = self.clients["admin"]
        pulumi.export("cluster_id", self.cluster_id)
        pulumi.export("waiting", self.waiting)
        pulumi.export("endpoints", self.endpoints)
        pulumi.export("members", self.members)
        pulumi.export("ca_certificate", self.ca_certificate)
        pulumi.export("admin_certificate", admin.certificate)
        pulumi.export("admin_key", admin.key)
        pulumi.export("operator_key", self.operator_key)
        pulumi.export(
            "clients",
            {
                name: {"certificate": p.certificate, "key": p.key}
                for name, p in self.clients.items()
            },
        )
        pulumi.export("kubeadm_external_etcd", self.kubeadm_external_etcd)
        pulumi.export("control_plane", self.control_plane)
        pulumi.export("etcdctl", self.etcdctl)
        pulumi.export("certificates", self.certificates)
        if self.backup_password is not None:
            pulumi.export("backup_password", self.backup_password)
        for name, value in self.monitoring.items():
            pulumi.export(name, value)


def _only_one() -> None:
    stack = pulumi.runtime.get_root_resource()
    if stack is None:
        return  # no Pulumi program runs: the first resource reports this
    if stack in _stacks:
        raise pulumi.RunError(
            f"the stack {pulumi.get_stack()} has an EtcdCluster already, and a stack has one cluster. Create another "
            "stack for the second cluster: pulumi stack init NAME"
        )
    _stacks.add(stack)


def end_without_traceback() -> None:
    """Lets an interrupt end this process at once.

    The engine interrupts the program after a resource has failed. Python would print a traceback, which hides the
    reason. The process of the program has its own main thread only if the official language host has started it.
    """
    own = threading.current_thread() is threading.main_thread()
    if own and signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
