"""Stops `pulumi up` before it changes any resource, if a preview would refuse the run.

A preview learns from the engine which resources change. `pulumi up` learns that only when they have
changed, so this module predicts it from the state. tests/components/test_effects.py compares the
prediction with the real input of the rollout, for an edit of every key.
"""

import json
from dataclasses import dataclass, replace
from functools import cached_property
from typing import TYPE_CHECKING, Any

import pulumi

from etcd_cluster.components.bridge.operation_input import (
    DesiredInput,
    MemberInput,
    common_input,
)
from etcd_cluster.components.clients.accounts import Passwords, passwords_from_keys
from etcd_cluster.components.clients.hosts import client_hosts_input
from etcd_cluster.components.cluster.desired import ResourceValues, desired_input
from etcd_cluster.components.cluster.preview import ClusterCheck
from etcd_cluster.components.common.spec_with_outputs import AWAITED_ALONE, LateSpec
from etcd_cluster.components.engine.placeholders import UNKNOWN
from etcd_cluster.components.hosts.departures import Departures
from etcd_cluster.components.hosts.guards import REPLACE_OPTIONS, urgent_vms
from etcd_cluster.components.hosts.installed import HostInstallation, installations
from etcd_cluster.components.hosts.replacements import recorded_hosts
from etcd_cluster.components.hosts.ssh import machine_identity, recorded_member, ssh_target
from etcd_cluster.components.members.credentials import member_holders
from etcd_cluster.components.members.member import member_with_files, settings_files
from etcd_cluster.components.pki.authority import authority_suffix
from etcd_cluster.components.pki.certificates import bundle, client_holder, key_name
from etcd_cluster.components.pki.expected import ExpectedPki
from etcd_cluster.components.pki.pki import company_certificates
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.stack.applied import known_changes
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.components.stack.review import show_review
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd import paths
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.state.authorities import Plane
from etcd_cluster.state.client_hosts.texts import CA, CERTIFICATE, KEY, PASSWORD
from etcd_cluster.state.desired import WITH_FORMER
from etcd_cluster.state.recorded import MEMBERSHIP, ROLLOUT, RecordedInput

if TYPE_CHECKING:
    from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm


async def refuse_like_preview(
    late: LateSpec, state: RecordedState, departures: Departures, pki: ExpectedPki
) -> None:
    """Stop `pulumi up` early with a RunError if a preview would refuse the change.

    It connects to no host if `probe` is off, the cluster is new, or nothing has changed. If the
    change is allowed, it notes which clients work.
    """
    recorded_input = departures.membership_input
    if pulumi.runtime.is_dry_run() or not late.spec.configuration.probe or not recorded_input:
        return
    run = ExpectedRun(late, await late.checked(), state, pki, recorded_input)
    recorded, urgent = recorded_hosts(late, state), urgent_vms(late.spec, state)
    check = ClusterCheck(run.desired, recorded, state, probe=True, urgent_vms=urgent)
    changes = known_changes(late, state)
    is_forced = REPLACE_OPTIONS & current_run().options.keys()
    if not (changes.edits or is_forced or _has_unfinished_run(state)) and await check.is_recorded():
        return
    if (result := await check.result()) is None:
        return
    from etcd_cluster.components.bridge import probe  # noqa: PLC0415  slow to import

    joining = result.joining(run.created_memberships(departures))
    if probe.early_refusal(result, joining, changes=changes):
        # Inspect the hosts for missing files only if the run would be refused.
        installing = [name for name, host in run.installed.items() if await host.missing_files()]
        if review := probe.early_refusal(result, joining, installing, changes):
            show_review(review)
    if result.desired.declared and changes.reach_hosts:
        await probe.note_working_clients(result)


def _has_unfinished_run(state: RecordedState) -> bool:
    """Return whether a run has recorded file sets that no rollout has. A revert replaces them."""
    members = state.recorded_input(ROLLOUT).members
    applied = [member.revision for member in members]
    inputs = (state.recorded_input(f"-{member.name}{MEMBERSHIP}") for member in members)
    return any([member.revision for member in one.members] != applied for one in inputs)


@dataclass(frozen=True)
class ExpectedRun:
    """The desired state of this run, with UNKNOWN for each value that the run creates."""

    late: LateSpec
    known: ClusterSpec  # with the values of Outputs
    state: RecordedState
    pki: ExpectedPki
    recorded_input: str  # of a membership

    @property
    def desired(self) -> DesiredInput:
        """The desired state that the rollout command is predicted to get in this run."""
        spec, rotation = self.late.spec, self.pki.rotation
        signer = spec.name + authority_suffix("client", rotation.trust("client").signs)
        values = ResourceValues(
            common=replace(common_input(spec), founder=self._recorded["founder"]),
            members={name: self._member(name) for name in spec.members},
            passwords=self._passwords,
            client_ca_key=self.pki.key(key_name(signer)),
            client_hosts=client_hosts_input(
                self.late,
                self.hosts,
                {name: self._client_files(name) for name in spec.clients_with_hosts},
                own_digests=next(iter(self._recorded.get("client_authorities", ())), UNKNOWN),
                adopted=self.pki.adopted("client"),
                shared=company_certificates(self.pki.signatures, rotation),
            ),
        )
        return desired_input(spec, self.state, rotation, values)

    @cached_property
    def hosts(self) -> dict[str, SshTarget]:
        """The host of each member, by member name."""
        existing = self.late.spec.members.keys() - self._vms.keys()
        hosts = {name: ssh_target(name, self.late, self._identity(name)) for name in existing}
        return hosts | {name: vm.expected_host(self.late) for name, vm in self._vms.items()}

    @cached_property
    def installed(self) -> dict[str, HostInstallation]:
        """What the state records about the files on each member's host."""
        return installations(self.late.spec, self.hosts, self.state)

    def created_memberships(self, departures: Departures) -> dict[str, bool]:
        """Map each member that gets a new membership resource to whether it must leave first."""

        def is_created(name: str) -> bool:
            if not self.state.command(f"-{name}{MEMBERSHIP}").urn:
                return True
            if vm := self._vms.get(name):
                return vm.joins_again
            return name in departures.replaced or not recorded_member(name, self.state)

        names = filter(is_created, self.late.spec.members)
        return {name: departures.leaves_first(name) for name in names}

    @cached_property
    def _recorded(self) -> Any:  # noqa: ANN401  parsed JSON
        return json.loads(self.recorded_input)

    @cached_property
    def _passwords(self) -> Passwords:
        return passwords_from_keys(self.late, self.pki.key)

    @cached_property
    def _vms(self) -> dict[str, RecordedVm]:
        spec = self.late.spec
        if not spec.vm_members:
            return {}
        from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm  # noqa: PLC0415

        return {name: RecordedVm(name, spec, self.state) for name in spec.vm_members}

    def _identity(self, name: str) -> pulumi.Output[str]:
        """Return the expected machine identity of a member on an existing host.

        If the member's `machine_id` is a Pulumi Output, return the recorded identity, or UNKNOWN.

        CRITICAL: never wait for that Output. Pulumi may create the machine only after another
        member has been changed, so waiting here can deadlock.
        """
        if not self.late.is_late(("members", name, AWAITED_ALONE)):
            return machine_identity(self.late, name, self.state)
        recorded = recorded_member(name, self.state)
        return pulumi.Output.from_input(recorded.host_identity if recorded else UNKNOWN)

    def _member(self, name: str) -> MemberInput:
        spec = self.late.spec
        trust = {
            paths.PEER_AUTHORITIES: self.pki.trusted("peer"),
            paths.CLIENT_AUTHORITIES: self.pki.trusted("client"),
        }
        settings = settings_files(self.late, name)
        fingerprint = self._fingerprint(name)
        bundles = pulumi.Output.all(**trust)
        return member_with_files(spec, self.hosts[name], settings, fingerprint, bundles)

    def _fingerprint(self, name: str) -> str:
        spec, address = self.late.spec, str(self.known.members[name].address)
        holders = member_holders(
            name, address, spec.further_names(name), root_tools=spec.root_tools
        )
        installed = self.installed[name].recorded_input
        for purpose, holder in holders.items():
            plane: Plane = "peer" if purpose == "peer" else "client"
            certificate = self.pki.kept(f"-{name}-credentials-{purpose}", holder, plane)
            if certificate not in installed:  # a failed run can have issued it
                return UNKNOWN
        for member in RecordedInput.parse(self.recorded_input).members:
            fingerprint = member.revision["credentials"].removesuffix(WITH_FORMER)
            if member.name == name and fingerprint in installed:
                return fingerprint
        return UNKNOWN

    def _client_files(self, name: str) -> dict[str, pulumi.Input[str]]:
        holder = client_holder(name, uses_gateway=name in self._passwords)
        recorded = {one["name"]: one["files"] for one in self._recorded.get("declared", ())}
        with_chain = recorded.get(name, {}).get(CERTIFICATE, "")
        is_kept = self.pki.kept(f"-client-{name}", holder, "client") in with_chain
        shared = company_certificates(self.pki.signatures, self.pki.rotation)
        generation = self.pki.rotation.trust("client").signs
        files: dict[str, pulumi.Input[str]] = {
            CA: self.pki.trusted("client").apply(lambda own: bundle([own, *shared])),
            CERTIFICATE: with_chain if is_kept else UNKNOWN,
            KEY: self.pki.key(key_name(f"{self.late.spec.name}-client-{name}", generation)),
        }
        return files | ({PASSWORD: self._passwords[name]} if name in self._passwords else {})
