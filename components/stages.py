"""The stages of the Pulumi program. Each takes what it needs from the earlier ones."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import pulumi

from etcd_cluster.components import summary
from etcd_cluster.components.bridge.operation_input import ClientHostsInput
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
from etcd_cluster.components.engine.sdk import descendants, is_protected
from etcd_cluster.components.hosts.hosts import ClusterHosts
from etcd_cluster.components.hosts.installed import HostInstallation, installations
from etcd_cluster.components.hosts.ownership import Ownership
from etcd_cluster.components.hosts.preflight import Preflight
from etcd_cluster.components.members import recovery_sheet
from etcd_cluster.components.members.backup import backup_password, is_store_known
from etcd_cluster.components.members.member import MemberFiles, SharedInputs, member_files
from etcd_cluster.components.members.setup_digest import setup_digest
from etcd_cluster.components.outputs import next_steps
from etcd_cluster.components.outputs.cluster_outputs import ClusterParts
from etcd_cluster.components.pki.copies import record_copies
from etcd_cluster.components.pki.pki import Pki, request_first_signatures
from etcd_cluster.components.pki.removed_clients import record_removed_clients
from etcd_cluster.components.prechecks import PreparedRun
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.stack import protection
from etcd_cluster.components.stack.applied import plain_changes
from etcd_cluster.components.stack.recorded_state import record_begun_run
from etcd_cluster.stack.client_directories import ClientFiles
from etcd_cluster.state.client_copies import ExpiryByClient


@dataclass(frozen=True)
class StageContext:
    """What every stage has: the component that owns the resources, and the checked run."""

    parent: Component
    run: PreparedRun

    def child(self, *after: pulumi.Input[pulumi.Resource]) -> pulumi.ResourceOptions:
        """Return the options for a direct child of the component that depends on `after`.

        Children must not inherit `protect`, or Pulumi would refuse every certificate renewal and
        every membership change.
        """
        aliases: list[Any] | None = None
        if self.run.state.is_stack_cluster:
            aliases = [pulumi.Alias(parent=pulumi.ROOT_STACK_RESOURCE)]
        return self.parent.child(protect=False, aliases=aliases, depends_on=list(after))


class CheckedHosts(NamedTuple):
    """The VMs and existing hosts. Writes go to `targets`, which wait for the preflight."""

    component: ClusterHosts
    targets: Mapping[str, SshTarget]
    installations: Mapping[str, HostInstallation]


class InstalledMembers(NamedTuple):
    """The files on each member's host, and what all hosts have in common."""

    files: Mapping[str, MemberFiles]
    backup_password: pulumi.Output[str]
    setup_digest: pulumi.Output[str]


class Clients(NamedTuple):
    """What identifies the clients' files, and the input that writes them to their hosts."""

    files: pulumi.Output[ClientFiles]
    adopted_cas: pulumi.Output[list[str]]
    hosts: ClientHostsInput | None


def create_sentinel(context: StageContext, resource_name: str) -> pulumi.Resource:
    """Store the cluster's name. Stop `pulumi up` if the company CA must sign its CAs first."""
    protection.declare_cluster(context.run.late.spec)
    sentinel = protection.create_sentinel(resource_name, context.run.state, context.child())
    if context.run.signatures.is_awaited:
        request_first_signatures(context.run.late.spec, context.child())
    return sentinel


def create_hosts_and_vms(context: StageContext, sentinel: pulumi.Resource) -> CheckedHosts:
    """Create the VMs, register the existing hosts, and run the preflight on all of them."""
    run, spec = context.run, context.run.late.spec
    hosts = ClusterHosts(
        run.late, run.state, run.departures, sentinel=sentinel, opts=context.child()
    )
    installed = installations(spec, hosts.hosts, run.state)
    checked = Preflight(spec, hosts.hosts, installed, opts=context.child()).hosts
    if not run.adoption.is_takeover:  # an adoption has already checked their owner
        checked = Ownership(spec, hosts.common_input, checked, installed).hosts
    return CheckedHosts(hosts, checked, installed)


def create_cas_and_certificates(context: StageContext) -> Pki:
    """Create the peer and client CAs, and the certificates and passwords of clients."""
    run, spec = context.run, context.run.late.spec
    run.adoption.record(spec, run.phases.now, context.child())
    passwords = accounts.client_passwords(run.late, context.child())
    pki = Pki(
        spec,
        run.phases,
        run.state,
        signatures=run.signatures,
        adopted=run.adoption.authorities,
        passwords=passwords,
        opts=context.child(),
    )
    record_removed_clients(spec, run.state, run.phases.now)
    return pki


def install_files_and_units(
    context: StageContext, hosts: CheckedHosts, pki: Pki
) -> InstalledMembers:
    """Issue each member's certificates, and install them with its release, settings and units.

    remote/commands.py creates the resources that write to the hosts.
    """
    run, spec = context.run, context.run.late.spec
    operator_key = hosts.component.operator.private_key_pem
    password = backup_password(run.late, operator_key, run.adoption.backup_password)
    copies = record_copies(spec, run.state, pki)
    expiry: pulumi.Input[ExpiryByClient] = copies if spec.configuration.metrics_textfile else {}
    shared = SharedInputs(
        issuers=pki.issuers,
        password=password,
        client_expiry=expiry,
        setup_digest=setup_digest(run.late, password, expiry),
        is_store_known=is_store_known(plain_changes(spec, run.state)),
        uploads=run.uploads,
    )
    files = member_files(run.late, hosts.targets, shared, hosts.installations, context.child())
    return InstalledMembers(files, password, shared.setup_digest)


def prepare_clients(context: StageContext, hosts: CheckedHosts, pki: Pki) -> Clients:
    """Return what the clients get. The rollout and `write_client_files` deliver it."""
    run, spec = context.run, context.run.late.spec
    files = client_files.files_of_all_runs(
        cluster_folders(spec), pki.issuers.client.signs, run.state, client_places(spec)
    )
    authorities = files.apply(lambda known: known.authorities)
    client_files.record_files(f"{spec.name}-clients", pki.client_files, pki.child(), authorities)
    adopted = run.adoption.authorities("client")
    on_hosts = client_hosts_input(
        run.late,
        hosts.component.hosts,
        pki.client_files,
        own_digests=authorities.apply(" ".join),
        adopted=adopted,
        shared=pki.shared_authorities,
    )
    return Clients(files, adopted, on_hosts)


def bootstrap_and_roll_out(
    context: StageContext,
    sentinel: pulumi.Resource,
    hosts: CheckedHosts,
    pki: Pki,
    members: InstalledMembers,
    clients: Clients,
) -> BootstrapAndRollout:
    """Start a new cluster, or apply the changes to a running one, and update client hosts."""
    run = context.run
    return BootstrapAndRollout(
        run.late,
        hosts.component,
        members.files,
        pki,
        run.state,
        client_hosts=clients.hosts,
        sentinel=sentinel,
        opts=context.child(),
    )


def print_summary(
    context: StageContext, rollout: BootstrapAndRollout, pki: Pki, members: InstalledMembers
) -> pulumi.Output[list[str]]:
    """Print the plan in a preview. Otherwise print the result after the rollout, and return it."""
    summary.print_preview(context.run, rollout, pki, members.files)
    return summary.print_result(context.run, rollout)


def record_progress(context: StageContext, rollout: BootstrapAndRollout) -> None:
    """Store the promotion history and the phase of a CA rotation for the next run."""
    run = context.run
    reverted = promotion.record_history(run.late.spec, run.state, rollout)
    record_begun_run(run.late.spec, reverted, context.child())
    record_phase(run.state, run.phases, rollout)


def create_destroy_safeguards(
    context: StageContext, sentinel: pulumi.Resource, parts: ClusterParts, clients: Clients
) -> pulumi.Resource:
    """Create the resources that guard `pulumi destroy`, and return the one that it runs first.

    Call this after all other resources are registered. A refused destroy can still delete each
    resource that the safeguards do not depend on.
    """
    late, spec, hosts = context.run.late, context.run.late.spec, parts.hosts
    if spec.adopt:  # the other safeguards exist only after the rollout has adopted all members
        installed = [sentinel, hosts, parts.pki, *parts.members.values()]
        after_memberships = context.child(hosts.complete, *installed, *parts.rollout.memberships)
        check_adoption_on_destroy(spec.name, hosts, after_memberships)
    everything = [hosts.complete, *descendants(context.parent)]
    removal = client_files.remove_with_stack(spec.name, clients.files, context.child(*everything))
    backup = back_up_on_destroy(late, hosts, parts.password, context.child(removal))
    check = check_logins_on_destroy(spec.name, hosts, context.child(backup or removal))
    first = check or backup or removal
    protection.protect_data(spec, context.child(first), is_wanted=is_protected(context.parent))
    return first


def write_client_files(
    context: StageContext, pki: Pki, clients: Clients, gate: WriteGate
) -> dict[str, Path]:
    """Write the client credentials, and return their directories. This can be repeated."""
    return client_files.write_after_gate(
        cluster_folders(context.run.late.spec),
        pki.copied_files,
        gate,
        previous_ca=context.run.state.last.ca_certificate,
        adopted=clients.adopted_cas,
        shared=pki.shared_authorities,
    )


def write_recovery_page(
    context: StageContext, members: InstalledMembers, clients: Clients, gate: WriteGate
) -> None:
    """Write the recovery page, and clear the folders that the stack had under previous names."""
    late, password = context.run.late, members.backup_password
    installed = [files.has_installed for files in members.files.values()]
    recovery_sheet.write_after_gate(late, password, gate, after=installed)
    previous_names.clear_previous_folders(late, clients.files, password, gate)


def register_outputs(
    context: StageContext,
    parts: ClusterParts,
    members: InstalledMembers,
    safeguard: pulumi.Resource,
) -> dict[str, pulumi.Input[Any]]:
    """Register and return the component's outputs, which the next run reads from the state."""
    late, state = context.run.late, context.run.state
    # A record of a finished run without its safeguards would look like an unfinished destroy.
    has_backup = safeguard.urn.apply(lambda _: late.spec.backup is not None)
    digest: pulumi.Output[str] = pulumi.Output.secret(members.setup_digest)
    outputs = parts.with_recorded_outputs(
        late, state, has_last_backup=has_backup, setup_digest=digest
    )
    context.parent.record(outputs)
    next_steps.print_after_first_run(late.spec, state, parts.rollout.known_cluster)
    return outputs
