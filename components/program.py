"""The Pulumi program: `Cluster._create` connects its stages, and README.md has their resources."""

from functools import partial
from typing import Any, Unpack

import pulumi

import etcd_cluster
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.components import stages
from etcd_cluster.components.arguments import ClusterArgs
from etcd_cluster.components.clients.files import record_files
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.common.private_files import WriteGate
from etcd_cluster.components.common.spec_with_outputs import LateSpec, read_arguments
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.sdk import is_inside_apply
from etcd_cluster.components.outputs.cluster_outputs import ClusterOutputs, ClusterParts
from etcd_cluster.components.prechecks import options_after_checks, prepare_run
from etcd_cluster.components.stack.neighbours import advice_for_configuration, advice_for_stack
from etcd_cluster.components.stack.recorded_state import RecordedState, read_recorded_state
from etcd_cluster.state.recorded import COMPONENT


def refuse_inside_apply(title: str) -> None:
    """Raise RunError if the component `title` is being created in a callback of `apply`."""
    if is_inside_apply():
        raise messages.run_error(
            f"{title} is created inside apply. A preview that does not run this apply "
            "would delete the cluster. Create the cluster outside of apply, and pass the Outputs "
            "to Cluster as they are: addresses, host keys and SSH credentials can be Outputs "
            f"({manual_page('component')})"
        )


class Cluster(Component, ClusterOutputs):
    """The Pulumi component for a TLS-secured etcd cluster on VMs or existing hosts.

    The arguments are the keys of the configuration, and `name` is the name of the resource unless
    it is set. Addresses, host keys and SSH credentials can be Outputs:

        Cluster(
            "main",
            release={"version": "3.6.18", "url": ..., "sha256": ...},
            members={"m1": {"kind": "ssh", "address": vm.address, "host_key": ...}},
            ssh={"private_key": key.private_key_openssh},
        )
    """

    def __init__(
        self,
        resource_name: str,
        opts: pulumi.ResourceOptions | None = None,
        **arguments: Unpack[ClusterArgs],
    ) -> None:
        title = f"Cluster({resource_name!r})"
        refuse_inside_apply(title)
        with advice_for_stack():
            late = read_arguments(title, {"name": resource_name, **arguments})
        state = read_recorded_state(resource_name, late.spec.name, wants_stack=False)
        parts = self._create(resource_name, late, state, opts or pulumi.ResourceOptions())
        self._set_outputs(late, parts, state)

    def client_for_both(self, client: str, other: Cluster) -> pulumi.Output[dict[str, str]]:
        """Return the `ca_certificate`, `certificate` and `key` that let a client use `other` too.

        An API server uses one set of files for all its etcd clusters, even with
        --etcd-servers-overrides. The result is a secret, and resolves when both clusters are
        healthy. The client's files in .clients also work for both.
        """
        clients = self._pki.clients
        if client not in clients:
            raise messages.run_error(
                f"client_for_both: {client!r} is not a client of {self.pulumi_resource_name}. "
                f"Add it to certificates.clients, or use one of these: {', '.join(clients)}"
            )
        files = self._pki.client_for_both(client, other._pki)
        name = f"{self.pulumi_resource_name}-{client}-for-{other.pulumi_resource_name}"
        record_files(name, {client: self._pki.copied_files[client]}, self._pki.child())
        when_healthy = pulumi.Output.all(files, self.cluster_id, other.cluster_id)
        # A program can call this after the files were written.
        when_healthy.apply(lambda _: self._write_client_files())
        return when_healthy.apply(lambda values: values[0])

    def _create(
        self, resource_name: str, late: LateSpec, state: RecordedState, opts: pulumi.ResourceOptions
    ) -> ClusterParts:
        """Register this component and all its resources. A stage depends on its arguments."""
        with advice_for_configuration(late.spec, state):  # each `apply` inherits this context
            run = prepare_run(late, state)
            super().__init__(COMPONENT, resource_name, options_after_checks(run, opts))
            context = stages.StageContext(self, run)

            sentinel = stages.create_sentinel(context, resource_name)
            hosts = stages.create_hosts_and_vms(context, sentinel)
            self._pki = pki = stages.create_cas_and_certificates(context)
            members = stages.install_files_and_units(context, hosts, pki)
            clients = stages.prepare_clients(context, hosts, pki)
            rollout = stages.bootstrap_and_roll_out(context, sentinel, hosts, pki, members, clients)
            result = stages.print_summary(context, rollout, pki, members)
            stages.record_progress(context, rollout)

            gate = WriteGate(has_cluster=state.is_bootstrapped, cluster_id=rollout.cluster_id)
            self._write_client_files = partial(
                stages.write_client_files, context, pki, clients, gate
            )
            folders = self._write_client_files()
            stages.write_recovery_page(context, members, clients, gate)

            password = members.backup_password
            parts = ClusterParts(
                hosts.component, pki, members.files, rollout, result, password, folders
            )
            safeguard = stages.create_destroy_safeguards(context, sentinel, parts, clients)
            self._remembered = stages.register_outputs(context, parts, members, safeguard)
        return parts


def __getattr__(name: str) -> Any:  # noqa: ANN401  what a module can have
    """Provide `EtcdCluster`, which programs written for 0.2.0 import from this module."""
    if name != "EtcdCluster":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return etcd_cluster.EtcdCluster
