"""Checks the hosts that a run removes or replaces, before any resource changes.

This also happens without a preview. If the old host still runs its member, the new host must be
reachable, belong to no other stack, and pass the preflight. VMs, and machines whose `machine_id` is
an Output, do not exist that early.
"""

from collections.abc import Sequence
from dataclasses import replace

import pulumi

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.bridge.operation_input import (
    input_with_networks,
    preflight_input,
    resolve_member,
)
from etcd_cluster.components.common.spec_with_outputs import AWAITED_ALONE, LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.ssh import machine_identity, recorded_member, ssh_target
from etcd_cluster.components.stack.neighbours import advice_for_cluster
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.late import is_new_machine
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack import export
from etcd_cluster.stack.deletions import is_cluster_kept
from etcd_cluster.stack.logins import with_configured_logins
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.state.recorded import MEMBERSHIP, VACATE, RecordedInput


class Departures:
    """The members that leave their hosts in this run. If there are none, no host is contacted."""

    def __init__(self, late: LateSpec, state: RecordedState, *, is_revoking: bool = False) -> None:
        self._late = late
        self._state = state
        self._is_revoking = is_revoking
        self._inputs = _membership_inputs(state)
        # Members that move from an existing host to another machine. Only those whose old host has
        # their files leave before the rollout. Both are known before any resource is registered.
        self.replaced: frozenset[str] = frozenset()
        self.leaving: frozenset[str] = frozenset()
        self.vm_cautions: Sequence[str] = ()  # what is lost with the VMs that the run deletes

    @property
    def membership_input(self) -> str:
        """The last JSON input of any member's join command, or "". Prefers a member that stays."""
        names = sorted(self._inputs, key=lambda name: name not in self._late.spec.members)
        return self._inputs[names[0]] if names else ""

    def leaves_first(self, name: str) -> bool:
        """Return whether the member must leave the cluster before it joins again in this run."""
        return name in self._inputs and name not in self.replaced - self.leaving

    async def check(self) -> None:
        """Find the members whose hosts are replaced or removed. Raise RunError if that is unsafe.

        Set `replaced` to the members that get another host, and `leaving` to those of them that
        must leave etcd first. A preview skips this without `probe` or known SSH credentials.
        """
        spec = self._late.spec
        probe = spec.configuration.probe
        if pulumi.runtime.is_dry_run() and not (probe and await self._are_logins_known()):
            return
        self.replaced = frozenset([name for name in spec.members if await self._is_replaced(name)])
        if not self.replaced and self._inputs.keys() <= spec.members.keys():
            return
        # Slow to import.
        from etcd_cluster.apply.members import departures  # noqa: PLC0415

        roster = self._roster(await self._late.checked())
        self._require_known_cluster(roster)
        successors = [await self._successor(name) for name in sorted(self.replaced)]
        newcomers = tuple(sorted(self.replaced - self._inputs.keys()))  # without a join command yet
        notes = MemberNotes(newcomers=newcomers, returning=str(spec.version))
        try:
            with advice_for_cluster(roster):
                self.leaving = await departures.check_departures(
                    roster, self.replaced, list(filter(None, successors)), notes
                )
        except OperationError as error:
            raise messages.RefusedRunError(error) from None

    def _require_known_cluster(self, roster: Desired) -> None:
        """Raise RunError if `vacate` would take this run for one that deletes the cluster."""
        is_known = self._inputs or is_cluster_kept(roster) or current_run().is_destroy
        if roster.known_cluster and not (is_known or pulumi.runtime.is_dry_run()):
            raise messages.RefusedRunError(
                f"the destroy of {roster.cluster} is not finished, so this run cannot replace a "
                f"host.\nFirst run {quoted_pulumi('up')} with the previous hosts"
            )

    async def _are_logins_known(self) -> bool:
        outputs = [one for place, one in self._late.outputs.items() if place[-1] != AWAITED_ALONE]
        return all([await output.is_known() for output in outputs])

    async def _is_replaced(self, name: str) -> bool:
        """Return whether the member moves from an existing host to another one, or to a VM.

        CRITICAL: return False without waiting if the member's `machine_id` is a Pulumi Output.
        Pulumi may create that machine only after another member has been changed, so waiting can
        deadlock.
        """
        recorded = recorded_member(name, self._state)
        if not recorded or self._late.is_late(("members", name, AWAITED_ALONE)):
            return False
        if name in self._late.spec.vm_members:  # its `vacate` stays until the end of the run
            return not self._last_input(name).target(name).data_volume
        identity = await machine_identity(self._late, name, self._state).future()
        return bool(identity != recorded.host_identity)

    async def _successor(self, name: str) -> DesiredMember | None:
        """Return the member on its new host, or None if that host may not exist yet."""
        member = self._late.spec.members[name]
        if member.kind != "ssh" or (pulumi.runtime.is_dry_run() and is_new_machine(member)):
            return None
        return await resolve_member(ssh_target(name, self._late, pulumi.Output.from_input("")))

    def _last_input(self, name: str) -> Desired:
        """Return the input of the member's join command, unless that names a previous host.

        A killed run can have recorded a new existing host in `vacate`, but not in the membership.
        """
        on_host = self._state.command(f"-{name}{VACATE}").stdin
        joined = export.parse_desired(self._inputs.get(name, on_host))
        member, newest = joined.target(name), recorded_member(name, self._state)
        if member.data_volume or not newest:
            return joined
        is_same = (str(member.address), member.host.host_key) == (newest.address, newest.host_key)
        return joined if is_same else export.parse_desired(on_host)

    def _roster(self, spec: ClusterSpec) -> Desired:
        """Return a desired state with the last run's machines and the current SSH credentials."""
        recorded = {name: self._last_input(name) for name in self._inputs.keys() | self.replaced}
        machines = [recorded[name].target(name) for name in sorted(recorded)]
        members = with_configured_logins(machines, spec, self.replaced)
        common = replace(
            input_with_networks(self._late.spec),
            founder=next(iter(recorded.values())).token_prefix,
            known_cluster=self._state.cluster_id,
            adopt=self._late.spec.adopt,
            pause_after=spec.configuration.pause_after,
            revokes_clients=self._is_revoking,
            preflight=preflight_input(self._late.spec),
        )
        if any(is_new_machine(self._late.spec.members[name]) for name in self.replaced):
            common = replace(common, limits=replace(common.limits, connect=spec.limits.boot))
        staying = [member for member in members if member.name in spec.members]
        # A refused run can have recorded a member that stays under a second name.
        addresses = {member.address for member in staying}
        roster = {
            "members": staying,
            "departed": [member for member in members if member.address not in addresses],
        }
        return Desired.model_validate(common.as_dict() | roster)


def _membership_inputs(state: RecordedState) -> dict[str, str]:
    """Return the last JSON input of each member's join command, by member name.

    These commands are recorded before the bootstrap, so they exist even if it failed.
    """
    inputs = {}
    for resource in state.resources:
        if not resource.is_command(MEMBERSHIP):
            continue
        if RecordedInput.parse(resource.stdin).cluster == state.cluster:
            name = resource.name.removeprefix(f"{state.cluster}-").removesuffix(MEMBERSHIP)
            inputs[name] = resource.stdin
    return inputs
