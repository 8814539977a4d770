"""The cluster of a stack, from its hosts to its outputs: one stage a statement."""

from typing import Any

import pulumi

from etcd_cluster.components import client_files, promotion, protection, recovery_sheet
from etcd_cluster.components.cluster.cluster import Cluster
from etcd_cluster.components.cluster_outputs import ClusterOutputs
from etcd_cluster.components.default_profile import with_default_profile
from etcd_cluster.components.hosts.hosts import ClusterHosts
from etcd_cluster.components.hosts.installed import installations
from etcd_cluster.components.hosts.ownership import Ownership
from etcd_cluster.components.hosts.preflight import Preflight
from etcd_cluster.components.last_backup import back_up_on_destroy
from etcd_cluster.components.members.backup import backup_password
from etcd_cluster.components.members.member import member_files
from etcd_cluster.components.members.release import warn_of_known_faults
from etcd_cluster.components.pki.copies import record_copies
from etcd_cluster.components.pki.pki import Pki
from etcd_cluster.components.pki.rotation import record_phase, rotation_phases
from etcd_cluster.components.private_files import WriteGate
from etcd_cluster.components.stack_state import last_outputs
from etcd_cluster.components.tracebacks import end_without_traceback, short_stack_traces
from etcd_cluster.config.load import load_spec


class EtcdCluster(ClusterOutputs):
    """Creates and operates the etcd cluster of the current stack.

    Without arguments the cluster is the one that the stack's configuration describes
    (`etcd-cluster:name` and so on). Arguments replace this configuration. They have the same keys
    and values:

        EtcdCluster(
            name="production",
            release={"version": "3.6.18", "url": ..., "sha256": ...},
            members={"m1": {"kind": "ssh", ...}},
        )
    """

    @short_stack_traces()
    def __init__(self, **arguments: Any) -> None:  # noqa: ANN401  what a configuration can have
        protection.refuse_second_cluster()
        end_without_traceback()

        # The configuration, and whether this stack may apply it
        stack = pulumi.get_stack()
        last = last_outputs(stack)
        protection.record_version(last)
        spec = with_default_profile(load_spec(arguments or None), last)
        warn_of_known_faults(spec.version)
        promotion.check_changes(spec, last)
        sentinel = protection.create_sentinel(spec)
        name = protection.checked_name(spec, sentinel)

        # Hosts
        hosts = ClusterHosts(spec, sentinel=sentinel)
        installed = installations(spec, hosts.hosts)
        checked_hosts = Preflight(spec, hosts.hosts, installed).hosts
        own_hosts = Ownership(spec, hosts.common_input, checked_hosts).hosts

        # Certificates, and the files of members
        pki = Pki(spec, rotation_phases(spec, last))
        password = backup_password(spec, hosts.operator.private_key_pem)
        client_expiry = record_copies(spec, last, pki)
        members = member_files(spec, own_hosts, pki.issuers, password, client_expiry, installed)

        # The running cluster
        cluster = Cluster(spec, hosts, members, pki.rotation, sentinel=sentinel)
        cluster.print_preview(name)
        promotion.record_history(spec, last, cluster)
        record_phase(last, pki.rotation, cluster)

        # What `pulumi destroy` does, from last to first
        removal = client_files.remove_with_stack(spec.name, stack, after=cluster)
        everything: protection.Resources = [sentinel, hosts, hosts.complete, pki]
        everything += [*members.values(), cluster, removal]
        everything += back_up_on_destroy(spec, hosts, password, *everything)
        protection.protect_data(spec, *everything)

        # Files on this machine
        gate = WriteGate(has_cluster="cluster_id" in last, cluster_id=cluster.cluster_id)
        former_ca = last.get("ca_certificate", "")
        directories = client_files.write_after_gate(
            stack, pki.issuers.client.trusted, pki.clients, gate, former_ca=former_ca
        )
        recovery_sheet.write_after_gate(spec, password, gate)

        # Outputs
        super().__init__(spec, hosts, pki, members, cluster, password, directories)
