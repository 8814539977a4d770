"""The phase of this run in a rotation of the authorities, and the last completed phase."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

import pulumi

from etcd_cluster.components import client_files, outputs, stack_state
from etcd_cluster.components.cluster.cluster import Cluster
from etcd_cluster.components.pki import company
from etcd_cluster.components.pki.authority import authority_name
from etcd_cluster.components.pki.recorded import PKI, certificates_signed_by, outputs_by_urn
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.quantities import format_duration
from etcd_cluster.operations.environments.history import OUTPUT as HISTORY
from etcd_cluster.operations.plan.rotation import describe_phase, last_valid_phase, next_phase
from etcd_cluster.operations.state.authorities import PLANES, Rotation, RotationPhases

OUTPUT = "authorities"
KEY = "certificates.authority.generation"
REMOVE_REVOKE_FORMER = (
    "remove certificates.authority.revoke_former after this run. Otherwise, "
    "the next replacement of the authorities refuses all clients until they have their new files"
)


@dataclass(frozen=True, kw_only=True)
class RolloutResult:
    """The resolved attributes of `Cluster` that decide whether a phase is complete."""

    applied: bool = True
    waiting: Sequence[str] = ()
    refused: Sequence[str] | None = None
    accepted: Sequence[str] | None = None


def rotation_phases(spec: ClusterSpec, last: Mapping[str, Any]) -> RotationPhases:
    """The phase of this run; RunError if the configured generation is refused.

    `last` has the outputs of the last run.
    """
    return RotationPhases(completed=completed_phase(last), now=_phase_of_run(spec, last))


def _phase_of_run(spec: ClusterSpec, last: Mapping[str, Any]) -> Rotation:
    authority = spec.certificates.authority
    folder = authority.company_folder
    if not (last.get("cluster_id") or last.get(HISTORY)):
        return Rotation(generation=authority.generation)  # a new cluster
    before = _last_phase(spec, last)
    now = next_phase(
        before,
        authority.generation,
        revoked=authority.revoke_former == "now",
        new_clients=_must_check_again(spec, before),
    )
    if isinstance(now, str):
        raise pulumi.RunError(f"{KEY}: {authority.generation} {now}")
    _require_company_files(folder, before, now)
    now = now.model_copy(update={"by_company": company.has_signed(folder, now.generation)})
    if now.phase == "trust" and folder and not now.by_company:
        pulumi.log.warn(company.signing_instructions(folder, now.generation))
        return before
    _print_phase(spec, before, now)
    return now


def _require_company_files(folder: str | None, before: Rotation, now: Rotation) -> None:
    """RunError if this run needs certificates that a company has signed, and they are gone."""
    if not before.by_company or before.generation not in now.generations:
        return
    if not folder and now.generation != before.generation:
        return  # the cluster's own authorities replace them
    if not company.has_signed(folder, before.generation):
        problem = company.lost_files_error(before.generation)
        raise pulumi.RunError(f"certificates.authority.company_folder: {problem}")


def _print_phase(spec: ClusterSpec, before: Rotation, now: Rotation) -> None:
    quiet = format_duration(timedelta(seconds=spec.limits.quiet))
    if description := describe_phase(before, now, quiet):
        pulumi.log.info(description)
    if spec.certificates.authority.revoke_former and now.phase == "done":
        pulumi.log.warn(REMOVE_REVOKE_FORMER)
    if now.phase == "sign" or now.revoked:
        files = client_files.ROOT / pulumi.get_stack()
        pulumi.log.warn(outputs.new_files_warning(files, spec.kubernetes_client, now.generation))


def completed_phase(last: Mapping[str, Any]) -> Rotation:
    """The last completed phase. Stacks that never rotated their authorities have no record."""
    return Rotation.model_validate(last.get(OUTPUT) or {})


def _last_phase(spec: ClusterSpec, last: Mapping[str, Any]) -> Rotation:
    """The last completed phase, after what an interrupted run has changed since then."""
    completed = completed_phase(last)
    if completed.phase != "trust":
        return completed
    is_cancelled = spec.certificates.authority.generation < completed.generation
    if is_cancelled:
        if _has_signed(spec, completed.generation):
            return completed.model_copy(update={"phase": "sign"})
        return completed
    for outputs_of_pki in outputs_by_urn(stack_state.recorded_resources(), PKI).values():
        begun = Rotation.model_validate(outputs_of_pki.get("renewal") or {})
        return last_valid_phase(completed, begun)
    return completed


def _has_signed(spec: ClusterSpec, generation: int) -> bool:
    """Whether an interrupted run has signed certificates, which may be on hosts already."""
    resources = stack_state.recorded_resources()
    return any(
        certificates_signed_by(resources, authority_name(spec.name, plane, generation))
        for plane in PLANES
    )


def _must_check_again(spec: ClusterSpec, last: Rotation) -> bool:
    """Whether the check that has passed may not cover the clients of today. Prints why."""
    if last.phase != "check" or last.refused or spec.certificates.authority.revoke_former:
        return False
    if last.accepted is None:
        reason = "an earlier version of this program made the last check, at only one member"
    elif pulumi.runtime.is_dry_run() and not spec.probe:
        reason = ""
    else:
        from etcd_cluster.components.pki import connected  # noqa: PLC0415  slow to import

        reason = connected.reason_to_check_again(last.accepted)
    if reason:
        pulumi.log.info(f"this run repeats the phase 'check', because {reason}")
    return bool(reason)


def phase_after_run(last: Rotation, now: Rotation, rollout: RolloutResult) -> Rotation:
    """The last completed phase after this run."""
    if not rollout.applied or rollout.waiting:
        return last  # the rollout was left out, or has paused
    if now.phase == "check" and rollout.refused is None:
        return last  # the rollout has not looked for clients
    refused = tuple(rollout.refused or ())
    accepted = None if rollout.accepted is None else tuple(rollout.accepted)
    return now.model_copy(update={"refused": refused, "accepted": accepted})


def record_phase(last: Mapping[str, Any], now: Rotation, cluster: Cluster) -> None:
    """Exports the last completed phase, unless the stack has never rotated its authorities."""
    before = completed_phase(last)
    if now == before == Rotation():
        return

    def output_after(values: dict[str, Any]) -> dict[str, Any]:
        phase = phase_after_run(before, now, RolloutResult(**values))
        return phase.model_dump(mode="json")

    rollout = pulumi.Output.all(
        applied=cluster.applied,
        waiting=cluster.waiting,
        refused=cluster.refused,
        accepted=cluster.accepted,
    )
    pulumi.export(OUTPUT, rollout.apply(output_after))
