"""The attributes of `EtcdCluster`, and the outputs of the stack that they become."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pulumi

from etcd_cluster.components import outputs
from etcd_cluster.components.cluster.cluster import Cluster
from etcd_cluster.components.hosts.hosts import ClusterHosts
from etcd_cluster.components.members.member import MemberFiles
from etcd_cluster.components.monitoring import prometheus_outputs
from etcd_cluster.components.pki.certificates import KeyPair
from etcd_cluster.components.pki.pki import Pki
from etcd_cluster.config.certificates import ADMIN
from etcd_cluster.config.spec import ClusterSpec


class ClusterOutputs:
    """What users and other resources get from a cluster."""

    cluster_id: pulumi.Output[str]
    waiting: pulumi.Output[list[str]]  # members that wait for `pause_after`
    endpoints: list[str]  # client URLs
    members: dict[str, dict[str, str]]  # name to `address`, `peer_url` and `client_url`
    ca_certificate: pulumi.Output[str]  # of the authority for the client port
    clients: dict[str, KeyPair]  # by name; there always is `admin`
    operator_key: pulumi.Output[str]  # opens the VMs of the cluster; in OpenSSH's form
    kubeadm_external_etcd: str
    # What control plane nodes have from this cluster, by place.
    control_plane: pulumi.Output[dict[str, str]]
    etcdctl: str
    # When each certificate expires. While the authorities are rotated, it also has `phase`.
    certificates: dict[str, pulumi.Output[str]]
    # Outputs for Prometheus, by name; empty unless members serve metrics on their addresses.
    monitoring: dict[str, Any]
    backup_password: pulumi.Output[str] | None  # of the restic repository; None without `backup`

    def __init__(
        self,
        spec: ClusterSpec,
        hosts: ClusterHosts,
        pki: Pki,
        member_files: Mapping[str, MemberFiles],
        cluster: Cluster,
        password: pulumi.Output[str],
        client_directories: Mapping[str, Path],
    ) -> None:
        members = spec.etcd_members
        kubernetes_files = client_directories[spec.kubernetes_client]
        admin_files = client_directories[ADMIN]
        self.cluster_id = cluster.cluster_id
        self.waiting = cluster.waiting
        self.endpoints = [member.client_url for member in members]
        self.members = outputs.member_outputs(members)
        self.ca_certificate = pki.issuers.client.trusted
        self.clients = dict(pki.clients)
        self.operator_key = hosts.operator.private_key_openssh
        self.kubeadm_external_etcd = outputs.kubeadm_external_etcd(members, kubernetes_files)
        self.control_plane = pki.control_plane(spec, kubernetes_files)
        self.etcdctl = outputs.etcdctl_command(spec.release.etcdctl, members, admin_files)
        self.backup_password = password if spec.backup else None
        self.monitoring = prometheus_outputs(spec)
        self.certificates = dict(pki.not_after)
        for files in member_files.values():
            self.certificates.update(files.not_after)

    def export(self) -> None:
        """Makes all of this the outputs of the stack, under the names of the attributes."""
        admin = self.clients[ADMIN]
        clients = {
            name: {"certificate": pair.certificate, "key": pair.key}
            for name, pair in self.clients.items()
        }
        pulumi.export("cluster_id", self.cluster_id)
        pulumi.export("waiting", self.waiting)
        pulumi.export("endpoints", self.endpoints)
        pulumi.export("members", self.members)
        pulumi.export("ca_certificate", self.ca_certificate)
        pulumi.export("admin_certificate", admin.certificate)
        pulumi.export("admin_key", admin.key)
        pulumi.export("operator_key", self.operator_key)
        pulumi.export("clients", clients)
        pulumi.export("kubeadm_external_etcd", self.kubeadm_external_etcd)
        pulumi.export("control_plane", self.control_plane)
        pulumi.export("etcdctl", self.etcdctl)
        pulumi.export("certificates", self.certificates)
        if self.backup_password is not None:
            pulumi.export("backup_password", self.backup_password)
        for name, value in self.monitoring.items():
            pulumi.export(name, value)
