"""A cluster, from its hosts to its outputs: one stage a statement."""

from dataclasses import replace
from functools import partial
from typing import Any, Unpack

import pulumi

import etcd_cluster
from etcd_cluster.components.adoption.adoption import Adoption
from etcd_cluster.components.arguments import ClusterArgs
from etcd_cluster.components.clients import accounts
from etcd_cluster.components.clients import files as client_files
from etcd_cluster.components.clients import renamed_stack as previous_names
from etcd_cluster.components.clients.hosts import client_hosts_input, client_places
from etcd_cluster.components.cluster import promotion
from etcd_cluster.components.cluster.cluster import RunningCluster
from etcd_cluster.components.cluster.early_check import refuse_like_preview
from etcd_cluster.components.cluster.phase import record_phase
from etcd_cluster.components.component import Component
from etcd_cluster.components.destroy.last_backup import back_up_on_destroy
from etcd_cluster.components.destroy.login_check import check_logins_on_destroy
from etcd_cluster.components.engine import long_output, saved_plans
from etcd_cluster.components.engine.sdk import is_inside_apply, is_protected
from etcd_cluster.components.engine.tracebacks import short_stack_traces
from etcd_cluster.components.hosts.departures import Departures
from etcd_cluster.components.hosts.hosts import ClusterHosts, check_before_vms
from etcd_cluster.components.hosts.installed import installations
from etcd_cluster.components.hosts.ownership import Ownership
from etcd_cluster.components.hosts.preflight import Preflight
from etcd_cluster.components.hosts.replacements import refuse_blocked_replacements
from etcd_cluster.components.late_spec import LateSpec, read_arguments
from etcd_cluster.components.members import recovery_sheet
from etcd_cluster.components.members.backup import backup_password
from etcd_cluster.components.members.member import SharedInputs, member_files
from etcd_cluster.components.members.release import files_to_upload
from etcd_cluster.components.outputs import next_steps
from etcd_cluster.components.outputs.cluster_outputs import ClusterOutputs, ClusterParts
from etcd_cluster.components.pki.company import read_signatures
from etcd_cluster.components.pki.copies import record_copies
from etcd_cluster.components.pki.expected import ExpectedPki
from etcd_cluster.components.pki.pki import Pki, request_first_signatures
from etcd_cluster.components.private_files import WriteGate, cluster_folders
from etcd_cluster.components.stack import neighbours, protection
from etcd_cluster.components.stack.applied import known_changes, refuse_fixed_keys
from etcd_cluster.components.stack.default_profile import with_default_profile
from etcd_cluster.components.stack.memory import Memory, read_memory
from etcd_cluster.components.stack.review import reviewed_refusals
from etcd_cluster.config.rules.risks import risk_warnings
from etcd_cluster.operations.invocation import manual_page
from etcd_cluster.operations.stack.recorded import COMPONENT
from etcd_cluster.operations.state.authorities import RotationPhases

OUTPUTS_AS_ARGUMENTS = (
    "Create the cluster outside of apply, and pass the Outputs to Cluster as they are: "
    f"addresses, host keys and logins can be Outputs ({manual_page('component')})"
)


class Cluster(Component, ClusterOutputs):
    """A TLS-secured etcd cluster on VMs or existing hosts.

    The arguments are the keys of the configuration, and `name` is the name of the resource unless
    it is set. Addresses, host keys and logins can be Outputs:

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
        if is_inside_apply():
            raise pulumi.RunError(
                f"{title} is created inside apply. A preview that does not run this apply "
                f"would delete the cluster. {OUTPUTS_AS_ARGUMENTS}"
            )
        late = read_arguments(title, {"name": resource_name, **arguments})
        memory = read_memory(resource_name, late.spec.name, wants_stack=False)
        parts = self._create(resource_name, late, memory, opts or pulumi.ResourceOptions())
        self._set_outputs(late, parts, memory)

    def client_for_both(self, client: str, other: "Cluster") -> pulumi.Output[dict[str, str]]:
        """Return the `ca_certificate`, `certificate` and `key` that let a client use `other` too.

        An API server uses one set of files for all its etcd clusters, even with
        --etcd-servers-overrides. The result is a secret, and resolves when both clusters are
        healthy. The client's files in .clients also work for both.
        """
        clients = self._parts.pki.clients
        if client not in clients:
            raise pulumi.RunError(
                f"client_for_both: {client!r} is not a client of {self.pulumi_resource_name}. "
                f"Add it to certificates.clients, or use one of these: {', '.join(clients)}"
            )
        files = self._parts.pki.client_for_both(client, other._parts.pki)
        when_healthy = pulumi.Output.all(files, self.cluster_id, other.cluster_id)
        # A program can call this after the files were written.
        when_healthy.apply(lambda _: self._write_client_files())
        return when_healthy.apply(lambda values: values[0])

    @short_stack_traces()
    def _create(
        self, resource_name: str, late: LateSpec, memory: Memory, opts: pulumi.ResourceOptions
    ) -> ClusterParts:
        # The configuration, and whether this stack may apply it
        with reviewed_refusals(late.spec.name, partial(known_changes, late, memory)):
            adoption, phases = _settle_configuration(late, memory)
        spec = late.spec
        signatures = read_signatures(spec, memory, phases.now)
        uploads = files_to_upload(spec)
        departures = Departures(late, memory)
        expected_pki = ExpectedPki(
            configured=spec.certificates,
            memory=memory,
            rotation=phases.now,
            signatures=signatures,
            adopted=adoption.authorities,
        )
        opts = _after_checks(opts, late, memory, adoption, departures, expected_pki)
        super().__init__(COMPONENT, resource_name, opts)
        self._is_stack_cluster = memory.is_stack_cluster
        sentinel = protection.create_sentinel(resource_name, memory, self._part())
        if signatures.is_awaited:
            request_first_signatures(spec, self._part())

        # Hosts
        hosts = ClusterHosts(late, memory, departures, sentinel=sentinel, opts=self._part())
        installed = installations(spec, hosts.hosts, memory)
        checked_hosts = Preflight(spec, hosts.hosts, installed, opts=self._part()).hosts
        own_hosts = checked_hosts  # an adoption has already checked their owner
        if not adoption.is_takeover:
            own_hosts = Ownership(spec, hosts.common_input, checked_hosts, installed).hosts

        # Certificates, and the files of members
        adoption.record(spec, phases.now, self._part())
        logins = accounts.client_passwords(late, self._part())
        pki = Pki(
            spec,
            phases,
            memory,
            signatures=signatures,
            adopted=adoption.authorities,
            passwords=logins,
            opts=self._part(),
        )
        password = backup_password(late, hosts.operator.private_key_pem, adoption.backup_password)
        client_expiry = record_copies(spec, memory, pki)
        shared = SharedInputs(
            issuers=pki.issuers, password=password, client_expiry=client_expiry, uploads=uploads
        )
        members = member_files(late, own_hosts, shared, installed, self._part())

        # The running cluster
        folders = cluster_folders(spec)
        files = client_files.files_of_all_runs(
            folders, pki.issuers.client.signs, memory, client_places(spec)
        )
        adopted = adoption.authorities("client")
        client_hosts = client_hosts_input(
            late,
            hosts.hosts,
            pki.client_files,
            own_digests=files.apply(lambda known: " ".join(known.authorities)),
            adopted=adopted,
            shared=pki.shared_authorities,
            revokes=pki.rotation.revoked,
        )
        running = RunningCluster(
            late,
            hosts,
            members,
            pki,
            memory,
            client_hosts=client_hosts,
            sentinel=sentinel,
            opts=self._part(),
        )
        running.print_preview()
        promotion.record_history(spec, memory, running)
        record_phase(memory, phases, running)

        # What `pulumi destroy` does, from last to first
        everything: protection.Resources = [sentinel, hosts, hosts.complete, pki]
        everything += [*members.values(), running]
        removal = client_files.remove_with_stack(spec.name, files, self._part(*everything))
        last_backup = back_up_on_destroy(late, hosts, password, self._part(removal))
        check = check_logins_on_destroy(spec.name, hosts, self._part(last_backup or removal))
        before_all = self._part(check or last_backup or removal)
        protection.protect_data(spec, before_all, is_wanted=is_protected(self))

        # Files on this machine
        gate = WriteGate(has_cluster=memory.is_bootstrapped, cluster_id=running.cluster_id)
        self._write_client_files = partial(
            client_files.write_after_gate,
            folders,
            pki.copied_files,
            gate,
            previous_ca=memory.last.ca_certificate,
            adopted=adopted,
            shared=pki.shared_authorities,
        )
        directories = self._write_client_files()
        recovery_sheet.write_after_gate(late, password, gate)
        previous_names.clear_previous_folders(late, files, password, gate)

        # Outputs
        self._parts = ClusterParts(hosts, pki, members, running, password, directories)
        self._remembered = self._parts.with_memory(late, memory)
        self.register_outputs(self._remembered)
        next_steps.print_after_first_run(spec, memory, running.known_cluster)
        return self._parts

    def _part(self, *after: pulumi.Input[pulumi.Resource]) -> pulumi.ResourceOptions:
        """Return the options for a direct child of this component that depends on `after`.

        Children must not inherit `protect`, or Pulumi would refuse every certificate renewal and
        every membership change.
        """
        aliases: list[Any] | None = None
        if self._is_stack_cluster:
            aliases = [pulumi.Alias(parent=pulumi.ROOT_STACK_RESOURCE)]
        return self.child(protect=False, aliases=aliases, depends_on=list(after))


def _settle_configuration(late: LateSpec, memory: Memory) -> tuple[Adoption, RotationPhases]:
    """Update `late` with this run's effective values. Raise RunError if they may not be applied."""
    protection.record_version(memory)
    spec = with_default_profile(late.spec, memory)
    spec = replace(spec, by_name=not memory.is_stack_cluster)
    late.spec = spec = accounts.with_root_tools(spec, memory)
    accounts.print_warnings(spec, memory)
    for warning in risk_warnings(spec):
        pulumi.log.warn(warning)
    refuse_fixed_keys(spec, memory)
    promotion.check_changes(spec, memory)
    adoption = Adoption(late, memory)
    phases = adoption.phases(spec)
    late.spec = adoption.effective(spec, phases.now)
    return adoption, phases


def _after_checks(
    opts: pulumi.ResourceOptions,
    late: LateSpec,
    memory: Memory,
    adoption: Adoption,
    departures: Departures,
    expected_pki: ExpectedPki,
) -> pulumi.ResourceOptions:
    """Return component options that make it wait for the checks that need Outputs.

    Every resource waits for its parent, so nothing changes if a check fails. The state records no
    dependency for this.
    """
    earlier = neighbours.add_cluster(late)

    async def check() -> list[pulumi.Resource]:
        await neighbours.refuse_shared_hosts(late, earlier, memory)
        with reviewed_refusals(late.spec.name, partial(known_changes, late, memory)):
            await refuse_blocked_replacements(late, memory)
            departures.vm_cautions = await check_before_vms(late.spec, memory)
            await adoption.check()
            await departures.check()
            await refuse_like_preview(late, memory, departures, expected_pki)
        return []

    own_options = pulumi.ResourceOptions(
        depends_on=pulumi.Output.from_input(check()),
        transforms=long_output.transforms(memory.resources),
        transformations=[saved_plans.show_unknown_inputs],
    )
    return pulumi.ResourceOptions.merge(opts, own_options)


def __getattr__(name: str) -> Any:  # noqa: ANN401  what a module can have
    """Provide `EtcdCluster`, which programs written for 0.2.0 import from this module."""
    if name != "EtcdCluster":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return etcd_cluster.EtcdCluster
