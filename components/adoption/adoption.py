"""Adopts an existing etcd cluster: records its details and tracks its certificate phase."""

import asyncio
from dataclasses import replace
from datetime import timedelta
from functools import partial

import pulumi

from etcd_cluster.advice.actions import GENERATION_KEY, UP, RemoveKey, SetKey, generation_action
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.quantities import format_duration
from etcd_cluster.components.common.private_files import cluster_folders
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.pki import rotation
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.late import LateValue
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.plan.adoption import phases as adoption_phases
from etcd_cluster.state.adoption.former_etcd import Adopted
from etcd_cluster.state.authorities import Plane, Rotation, RotationPhases
from etcd_cluster.state.recorded import STASH

RECORD, PASSWORD = "-adopted", "-adopted-password"  # name suffixes of two Stash resources
PAGE = adoption_phases.PAGE


class Adoption:
    """The adoption of an existing cluster by this stack.

    Without `adopt` or an earlier adoption, it does nothing and connects to no host.
    """

    def __init__(self, late: LateSpec, state: RecordedState) -> None:
        """Raise RunError if `adopt` conflicts with the stack's state or other configuration."""
        self._late = late
        self._state = state
        self._has_cluster = state.is_bootstrapped
        recorded = state.recorded(STASH, RECORD).stashed
        self._recorded = Adopted.model_validate_json(recorded) if recorded else None
        self._refuse_other_cluster()
        self.is_takeover = bool(late.spec.adopt) and not self._has_cluster
        self._replaces_certificates = False
        self._found: asyncio.Future[tuple[Adopted, str]] | None = None
        if self.is_takeover:
            _refuse_configuration(late.spec)

    def phases(self, spec: ClusterSpec) -> RotationPhases:
        """Return the last completed phase of a CA rotation or adoption, and this run's phase.

        Print the phase. Raise RunError if the CA generation or a new member is not allowed now.
        """
        completed = rotation.completed_phase(self._state.last)
        if self._adopts and not self._state.last.cluster_id:
            generation = spec.certificates.authority.generation
            first = Rotation(generation=generation, phase="trust", adopted=True)
            return RotationPhases(completed=first, now=first)
        if not completed.adopted:
            return rotation.rotation_phases(spec, self._state)
        _refuse_other_generation(spec, completed)
        wants_own = spec.configuration.adopted_certificates == "replace"
        now = adoption_phases.next_adoption_phase(
            completed,
            replace=wants_own,
            revoked=spec.certificates.authority.revoke_former == "now",
            new_clients=wants_own and rotation.must_check_again(spec, completed, self._state),
            begun=rotation.begun_phase(self._state),
        )
        self._replaces_certificates = completed.serves_adopted and now.phase != "trust"
        if now.serves_adopted:
            self._refuse_new_members(spec)
        if now.phase != "trust":
            quiet = format_duration(timedelta(seconds=spec.limits.quiet))
            messages.inform(adoption_phases.describe_adoption_phase(now, quiet))
        return RotationPhases(completed=completed, now=now)

    def effective(self, spec: ClusterSpec, now: Rotation) -> ClusterSpec:
        """Return the spec with `adopt` and `restored_cluster` adjusted to the stack's state.

        `adopt` is the ID of the adopted cluster while members still use that cluster's
        certificates, and None afterwards. `restored_cluster` is cleared if the stack has no cluster
        yet, so that a new stack cannot take over the hosts of another one.
        """
        adopted = spec.adopt or (self._recorded.cluster_id if self._recorded else None)
        return replace(
            spec,
            adopt=adopted if now.serves_adopted else None,
            # A new stack has restored nothing, and must not take over another stack's hosts.
            restored_cluster=spec.restored_cluster if self._has_cluster else None,
        )

    async def check(self) -> None:
        """Raise RunError if the adoption cannot continue. Call before any resource changes."""
        if self.is_takeover:
            await self._find()
        elif self._replaces_certificates:
            from etcd_cluster.components.adoption import look  # noqa: PLC0415  slow to import

            await look.check_names(self._late, self._state)

    def record(self, spec: ClusterSpec, now: Rotation, opts: pulumi.ResourceOptions) -> None:
        """Store the adopted cluster's details, if any, and warn about its old certificates."""
        if not self._adopts:
            return
        # A Stash keeps its first value, but hosts can change until their takeover has succeeded.
        options = pulumi.ResourceOptions.merge(
            opts, pulumi.ResourceOptions(replace_on_changes=["input"])
        )
        adopted = self._adopted()
        text = adopted.apply(lambda value: value.model_dump_json())
        pulumi.Stash(f"{spec.name}{RECORD}", input=text, opts=options)
        pulumi.Stash(f"{spec.name}{PASSWORD}", input=self.backup_password, opts=options)
        if now.phase == "trust" and now.adopted:
            folder = str(cluster_folders(spec).clients)
            warning = partial(
                adoption_phases.former_certificates_warning,
                folder=folder,
                by_hand=bool(spec.clients_by_hand),
            )
            adopted.apply(lambda value: messages.warn(warning(value.expires)))

    def authorities(self, plane: Plane) -> pulumi.Output[list[str]]:
        """Return the adopted cluster's peer or client CAs (PEM), or [] without an adoption."""
        if not self._adopts:
            return pulumi.Output.from_input([])
        return self._adopted().apply(lambda value: list(value.authorities[plane]))

    @property
    def backup_password(self) -> pulumi.Output[str]:
        """The adopted cluster's backup password; empty without an adoption or backups."""
        if self.is_takeover:
            return pulumi.Output.secret(self._found_output().apply(lambda both: both[1]))
        return pulumi.Output.secret(self._state.recorded(STASH, PASSWORD).stashed)

    @property
    def _adopts(self) -> bool:
        return self.is_takeover or self._recorded is not None

    def _adopted(self) -> pulumi.Output[Adopted]:
        if self._recorded and not self.is_takeover:
            return pulumi.Output.from_input(self._recorded)
        return self._found_output().apply(lambda both: both[0])

    def _found_output(self) -> pulumi.Output[tuple[Adopted, str]]:
        return pulumi.Output.from_input(None).apply(lambda _: self._find())

    async def _find(self) -> tuple[Adopted, str]:
        if self._found is None:
            from etcd_cluster.components.adoption import look  # noqa: PLC0415

            self._found = asyncio.ensure_future(look.look(self._late, self._state))
        return await self._found

    def _refuse_other_cluster(self) -> None:
        wanted = self._late.spec.adopt
        recorded = self._recorded.cluster_id if self._recorded else None
        if recorded and not self._has_cluster and not wanted:
            problem = f"adopt: this stack has started to adopt the cluster {recorded}"
            note = f"To abandon the adoption instead, follow {PAGE}."
            finish = fix_option(SetKey(key=("adopt",), value=recorded), UP, note=note)
            raise messages.RefusedRunError(problem_with_fix(problem, [finish]))
        if wanted and self._has_cluster and wanted != recorded:
            problem = f"adopt: this stack has a cluster already, so it cannot adopt {wanted}"
            note = "To adopt that cluster, create another stack."
            remove = fix_option(RemoveKey(key=("adopt",)), UP, note=note)
            raise messages.RefusedRunError(problem_with_fix(problem, [remove]))

    def _refuse_new_members(self, spec: ClusterSpec) -> None:
        """Raise RunError if a member is new or has moved since the adoption.

        This runs before Pulumi creates anything, and before a member leaves its current host.
        """
        recorded = self._recorded.members if self._recorded else {}
        new = [
            name
            for name, member in sorted(spec.members.items())
            if not isinstance(member, SshMember)
            or name not in recorded
            or _has_moved(member, recorded[name])
        ]
        if new:
            from etcd_cluster.plan.adoption import refusals  # noqa: PLC0415

            raise messages.RefusedRunError(refusals.no_former_certificates(tuple(new)))


def _has_moved(member: SshMember, recorded_machine: str) -> bool:
    """Return whether the member is on a different machine than `recorded_machine`.

    An unresolved Output counts as not moved. The planner refuses such a member later.
    """
    return not isinstance(member.machine, LateValue) and member.machine != recorded_machine


def _refuse_configuration(spec: ClusterSpec) -> None:
    vms = [name for name, member in spec.members.items() if not isinstance(member, SshMember)]
    if vms:
        raise messages.run_error(
            f"adopt: a new stack cannot take over the VMs of {', '.join(vms)} as kind libvirt, "
            "because only the former stack had their SSH key. Add your SSH key to each VM, "
            f"and write these members with kind ssh ({PAGE})"
        )


def _refuse_other_generation(spec: ClusterSpec, completed: Rotation) -> None:
    wanted = spec.certificates.authority.generation
    if wanted != completed.generation:
        problem = (
            f"{key_path(GENERATION_KEY)}: {wanted} is not possible, "
            "because members still trust the "
            f"CAs of the adopted cluster ({PAGE})"
        )
        set_back = generation_action(completed.generation)
        replace_cas = SetKey(key=("adopted_certificates",), value="replace")
        fix = (
            fix_option(set_back, UP),
            fix_option(set_back, replace_cas, UP, when="you want to replace those CAs"),
        )
        raise messages.RefusedRunError(problem_with_fix(problem, fix))
