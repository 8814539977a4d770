"""The outputs that a cluster provides to users and to other resources."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pulumi

from etcd_cluster.components.cluster.rollout import BootstrapAndRollout
from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.hosts.hosts import ClusterHosts
from etcd_cluster.components.members.member import MemberFiles
from etcd_cluster.components.outputs.monitoring import prometheus_outputs
from etcd_cluster.components.pki.pki import Pki
from etcd_cluster.components.stack.applied import applied_outputs
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.certificates import ADMIN
from etcd_cluster.config.rules.risks import risk_warnings
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.environments import history


@dataclass(frozen=True)
class ClusterParts:
    """The components of a cluster. Its methods need a spec in which all addresses are known."""

    hosts: ClusterHosts
    pki: Pki
    members: Mapping[str, MemberFiles]
    rollout: BootstrapAndRollout
    result: pulumi.Output[list[str]]  # the summary of this run and of the cluster's state
    password: pulumi.Output[str]  # of the backups
    client_directories: Mapping[str, Path]

    @property
    def expiries(self) -> dict[str, pulumi.Output[str]]:
        """The expiry time of each certificate, plus `phase` during a CA rotation."""
        expiries = dict(self.pki.not_after)
        for files in self.members.values():
            expiries.update(files.not_after)
        return expiries

    def kubeadm_external_etcd(self, spec: ClusterSpec) -> str:
        """Return the external etcd section of a kubeadm ClusterConfiguration."""
        files = self.client_directories[spec.kubernetes_client]
        client = spec.clients.get(spec.kubernetes_client)
        nodes = sorted(client.hosts) if client and client.kind == "kubeadm" else []
        return outputs.kubeadm_external_etcd(spec.etcd_members, files, nodes)

    def control_plane(self, spec: ClusterSpec) -> pulumi.Output[dict[str, str]]:
        """Describe each file and setting that Kubernetes control plane nodes need, by location."""
        return self.pki.control_plane(spec, self.client_directories[spec.kubernetes_client])

    def etcdctl(self, spec: ClusterSpec) -> str:
        """Return an etcdctl command line with all endpoints and the admin credentials."""
        files = self.client_directories[ADMIN]
        return outputs.etcdctl_command(spec.release.etcdctl, spec.etcd_members, files)

    def with_recorded_outputs(
        self, late: LateSpec, state: RecordedState, **more: pulumi.Input[Any]
    ) -> dict[str, pulumi.Input[Any]]:
        """Return the outputs to store on the component, with `more`. The next run reads them."""
        origin = {"from_arguments": True} if late.spec.from_arguments else {}
        remembered = {
            "cluster_id": self.rollout.cluster_id,
            "ca_certificate": self.pki.issuers.client.trusted,  # without a company's CAs
            "risks": [*risk_warnings(late.spec), *self.pki.signatures.warnings],
            "authority_renew_days": late.spec.certificates.authority.renew_days,
            **more,
            **origin,
            **applied_outputs(late, state, self.rollout.applied),
            **state.outputs,
        }
        return {"name": state.cluster, **state.keep_unless_known(remembered)}


class ClusterOutputs:
    """The output attributes of `Cluster`. Each one resolves when the cluster is healthy.

    A preview knows the values that the change does not affect.
    """

    cluster_id: pulumi.Output[str]
    """The ID that etcd has given to the cluster."""
    endpoints: pulumi.Output[list[str]]
    """The client URLs of all members."""
    members: pulumi.Output[dict[str, dict[str, str]]]
    """The `address`, `peer_url` and `client_url` of each member, by its name."""
    ca_certificate: pulumi.Output[str]
    """The certificate authority (CA) that clients trust, in PEM format."""
    clients: pulumi.Output[dict[str, dict[str, str]]]
    """The `certificate` and `key` of each client, and its `password` with `gateway`. A secret."""
    certificates: pulumi.Output[dict[str, str]]
    """When each certificate expires."""
    kubeadm_external_etcd: pulumi.Output[str]
    """The lines for a ClusterConfiguration of kubeadm."""
    control_plane: pulumi.Output[dict[str, str]]
    """The files and settings on control plane nodes that belong to this cluster."""
    etcdctl: pulumi.Output[str]
    """A command line for the whole cluster."""
    monitoring: pulumi.Output[dict[str, Any]]
    """The settings for Prometheus; empty unless `settings.metrics_listen` is `member`."""
    operator_key: pulumi.Output[str]
    """The SSH key for the VMs that the cluster has created. A secret."""
    backup_password: pulumi.Output[str]
    """The password of the backups. A secret."""
    waiting: pulumi.Output[list[str]]
    """The members that a change with `pause_after` has not reached yet."""
    healthy_since: pulumi.Output[dict[str, dict[str, str]]]
    """The releases and settings that the cluster runs and ran, each with its first health check."""

    def _set_outputs(self, late: LateSpec, parts: ClusterParts, state: RecordedState) -> None:
        def when_healthy(value: pulumi.Input[Any]) -> pulumi.Output[Any]:
            return pulumi.Output.all(value, self.cluster_id).apply(lambda both: both[0])

        def addresses_when_healthy(read: Callable[[ClusterSpec], object]) -> pulumi.Output[Any]:
            return when_healthy(late.with_addresses(read))

        self.cluster_id = parts.rollout.known_cluster
        self.endpoints = addresses_when_healthy(lambda spec: outputs.endpoints(spec.etcd_members))
        self.members = addresses_when_healthy(
            lambda spec: outputs.member_outputs(spec.etcd_members)
        )
        self.ca_certificate = when_healthy(parts.pki.ca_certificate)
        self.clients = when_healthy({name: pair.files for name, pair in parts.pki.clients.items()})
        self.certificates = when_healthy(parts.expiries)
        self.kubeadm_external_etcd = addresses_when_healthy(parts.kubeadm_external_etcd)
        with_addresses = late.with_addresses(lambda spec: spec)
        self.control_plane = when_healthy(with_addresses.apply(parts.control_plane))
        self.etcdctl = addresses_when_healthy(parts.etcdctl)
        self.monitoring = addresses_when_healthy(prometheus_outputs)
        self.operator_key = when_healthy(parts.hosts.vm_key.private_key_openssh)
        self.backup_password = when_healthy(parts.password)
        self.waiting = parts.rollout.waiting
        self.healthy_since = pulumi.Output.from_input(state.outputs[history.OUTPUT])
