"""The stages of the Pulumi program, in the order in which `Cluster._create` calls them."""

from pathlib import Path
from typing import Any

import pulumi

from etcd_cluster.components.clients import accounts
from etcd_cluster.components.clients import files as client_files
from etcd_cluster.components.clients import renamed_stack as previous_names
from etcd_cluster.components.clients.hosts import client_hosts_input, client_places
from etcd_cluster.components.cluster import promotion
from etcd_cluster.components.cluster.phase import record_phase
from etcd_cluster.components.cluster.rollout import BootstrapAndRollout
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.common.private_files import WriteGate, cluster_folders
from etcd_cluster.components.destroy.last_backup import back_up_on_destroy
from etcd_cluster.components.destroy.login_check import (
    check_adoption_on_destroy,
    check_logins_on_destroy,
)
from etcd_cluster.components.engine.sdk import is_protected
from etcd_cluster.components.hosts.hosts import ClusterHosts
from etcd_cluster.components.hosts.installed import installations
from etcd_cluster.components.hosts.ownership import Ownership
from etcd_cluster.components.hosts.preflight import Preflight
from etcd_cluster.components.members import recovery_sheet
from etcd_cluster.components.members.backup import backup_password, is_store_known
from etcd_cluster.components.members.member import SharedInputs, member_files
from etcd_cluster.components.members.setup_digest import setup_digest
from etcd_cluster.components.outputs import next_steps
from etcd_cluster.components.outputs.cluster_outputs import ClusterParts
from etcd_cluster.components.pki.copies import record_copies
from etcd_cluster.components.pki.pki import Pki, request_first_signatures
from etcd_cluster.components.pki.removed_clients import record_removed_clients
from etcd_cluster.components.prechecks import PreparedRun
from etcd_cluster.components.stack import protection
from etcd_cluster.components.stack.applied import plain_changes
from etcd_cluster.stack.deletions import note_deletion_allowed, note_protect_data
from etcd_cluster.state.client_copies import ExpiryByClient


class ClusterStages:
    """Registers the resources of one cluster. Each stage uses the results of the earlier ones."""

    def __init__(self, parent: Component, run: PreparedRun) -> None:
        self._parent = parent
        self._run = run
        self._late = run.late
        self._spec = run.late.spec
        self._memory = run.memory

    def create_sentinel(self, resource_name: str) -> None:
        """Store the cluster's name. Stop `pulumi up` if the company CA must sign its CAs first."""
        self._sentinel = protection.create_sentinel(resource_name, self._memory, self._child())
        if self._run.signatures.is_awaited:
            request_first_signatures(self._spec, self._child())

    def create_hosts_and_vms(self) -> None:
        """Create the VMs, register the existing hosts, and run the preflight on all of them."""
        spec, memory = self._spec, self._memory
        self._hosts = hosts = ClusterHosts(
            self._late, memory, self._run.departures, sentinel=self._sentinel, opts=self._child()
        )
        self._installed = installations(spec, hosts.hosts, memory)
        checked = Preflight(spec, hosts.hosts, self._installed, opts=self._child()).hosts
        if not self._run.adoption.is_takeover:  # an adoption has already checked their owner
            checked = Ownership(spec, hosts.common_input, checked, self._installed).hosts
        self._checked_hosts = checked

    def create_cas_and_certificates(self) -> None:
        """Create the peer and client CAs, and the certificates and passwords of clients."""
        run = self._run
        run.adoption.record(self._spec, run.phases.now, self._child())
        passwords = accounts.client_passwords(self._late, self._child())
        self.pki = Pki(
            self._spec,
            run.phases,
            self._memory,
            signatures=run.signatures,
            adopted=run.adoption.authorities,
            passwords=passwords,
            opts=self._child(),
        )
        record_removed_clients(self._spec, self._memory, run.phases.now)

    def install_files_and_systemd_units(self) -> None:
        """Issue each member's certificates, and install them with its release, settings and units.

        remote/commands.py creates the resources that write to the hosts.
        """
        self._backup_password = backup_password(
            self._late, self._hosts.operator.private_key_pem, self._run.adoption.backup_password
        )
        copies = record_copies(self._spec, self._memory, self.pki)
        expiry: pulumi.Input[ExpiryByClient] = (
            copies if self._spec.configuration.metrics_textfile else {}
        )
        self._setup_digest = setup_digest(self._late, self._backup_password, expiry)
        shared = SharedInputs(
            issuers=self.pki.issuers,
            password=self._backup_password,
            client_expiry=expiry,
            setup_digest=self._setup_digest,
            is_store_known=is_store_known(plain_changes(self._spec, self._memory)),
            uploads=self._run.uploads,
        )
        self._members = member_files(
            self._late, self._checked_hosts, shared, self._installed, self._child()
        )

    def bootstrap_and_roll_out(self) -> None:
        """Start a new cluster, or apply the changes to a running one, and update client hosts."""
        spec, memory, pki = self._spec, self._memory, self.pki
        self._client_files = client_files.files_of_all_runs(
            cluster_folders(spec), pki.issuers.client.signs, memory, client_places(spec)
        )
        self._adopted_client_cas = self._run.adoption.authorities("client")
        client_hosts = client_hosts_input(
            self._late,
            self._hosts.hosts,
            pki.client_files,
            own_digests=self._client_files.apply(lambda known: " ".join(known.authorities)),
            adopted=self._adopted_client_cas,
            shared=pki.shared_authorities,
        )
        self._rollout = BootstrapAndRollout(
            self._late,
            self._hosts,
            self._members,
            pki,
            memory,
            client_hosts=client_hosts,
            sentinel=self._sentinel,
            opts=self._child(),
        )
        self._rollout.print_preview()
        promotion.record_history(spec, memory, self._rollout, self._child())
        record_phase(memory, self._run.phases, self._rollout)

    def create_destroy_safeguards(self) -> None:
        """Create the resources that guard `pulumi destroy`, back up, and remove client files."""
        spec, hosts = self._spec, self._hosts
        everything: protection.Resources = [self._sentinel, hosts, hosts.complete, self.pki]
        everything += self._members.values()
        if spec.adopt:  # the other safeguards exist only after the rollout has adopted all members
            after_memberships = self._child(*everything, *self._rollout.memberships)
            check_adoption_on_destroy(spec.name, hosts, after_memberships)
        if spec.configuration.on_leave == "delete_data":
            note_deletion_allowed(pulumi.get_stack(), spec.name)
        note_protect_data(pulumi.get_stack(), spec.name, is_protected=spec.machine.protect_data)
        everything.append(self._rollout)
        removal = client_files.remove_with_stack(
            spec.name, self._client_files, self._child(*everything)
        )
        backup = back_up_on_destroy(self._late, hosts, self._backup_password, self._child(removal))
        check = check_logins_on_destroy(spec.name, hosts, self._child(backup or removal))
        self._last_safeguard = check or backup or removal
        before_all = self._child(self._last_safeguard)
        protection.protect_data(spec, before_all, is_wanted=is_protected(self._parent))

    def write_local_files(self) -> ClusterParts:
        """Write the client credentials and the recovery sheet, and return the cluster's parts."""
        password = self._backup_password
        self._gate = WriteGate(
            has_cluster=self._memory.is_bootstrapped, cluster_id=self._rollout.cluster_id
        )
        directories = self.write_client_files()
        installed = [files.has_installed for files in self._members.values()]
        recovery_sheet.write_after_gate(self._late, password, self._gate, after=installed)
        previous_names.clear_previous_folders(self._late, self._client_files, password, self._gate)
        return ClusterParts(
            self._hosts, self.pki, self._members, self._rollout, password, directories
        )

    def register_outputs(self, parts: ClusterParts) -> dict[str, pulumi.Input[Any]]:
        """Register and return the component's outputs, which the next run reads from the state."""
        # A record of a finished run without its safeguards would look like an unfinished destroy.
        has_backup = self._last_safeguard.urn.apply(lambda _: self._spec.backup is not None)
        digest: pulumi.Output[str] = pulumi.Output.secret(self._setup_digest)
        outputs = parts.with_memory(
            self._late, self._memory, has_last_backup=has_backup, setup_digest=digest
        )
        self._parent.register_outputs(outputs)
        next_steps.print_after_first_run(self._spec, self._memory, self._rollout.known_cluster)
        return outputs

    def write_client_files(self) -> dict[str, Path]:
        """Write the client credentials, and return their directories. This can be repeated."""
        return client_files.write_after_gate(
            cluster_folders(self._spec),
            self.pki.copied_files,
            self._gate,
            previous_ca=self._memory.last.ca_certificate,
            adopted=self._adopted_client_cas,
            shared=self.pki.shared_authorities,
        )

    def _child(self, *after: pulumi.Input[pulumi.Resource]) -> pulumi.ResourceOptions:
        """Return the options for a direct child of the component that depends on `after`.

        Children must not inherit `protect`, or Pulumi would refuse every certificate renewal and
        every membership change.
        """
        aliases: list[Any] | None = None
        if self._memory.is_stack_cluster:
            aliases = [pulumi.Alias(parent=pulumi.ROOT_STACK_RESOURCE)]
        return self._parent.child(protect=False, aliases=aliases, depends_on=list(after))
