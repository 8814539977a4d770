"""The phase of this run in a renewal of the authorities, and the record of the last phase that was completed."""

from collections.abc import Mapping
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
LEFT = (
    "remove certificates.authority.revoke_former after this run. Otherwise, the next replacement of the authorities "
    "refuses all clients until they have their new files"
)


def rotation_phases(spec: ClusterSpec, last: Mapping[str, Any]) -> RotationPhases:
    """The phase of this run, after the outputs of the last one; RunError if the generation is refused."""
    return RotationPhases(completed=completed_phase(last), now=_next_phase(spec, last))


def _next_phase(spec: ClusterSpec, last: Mapping[str, Any]) -> Rotation:
    authority, folder = spec.certificates.authority, spec.certificates.authority.company_folder
    if not (last.get("cluster_id") or last.get(HISTORY)):
        return Rotation(generation=authority.generation)  # a new cluster
    before = _last_phase(spec, last)
    revoked = authority.revoke_former == "now"
    now = next_phase(
        before, authority.generation, revoked=revoked, new_clients=_must_check_again(spec, before)
    )
    if isinstance(now, str):
        raise pulumi.RunError(f"{KEY}: {authority.generation} {now}")
    continued = (
        folder or now.generation == before.generation
    )  # otherwise the cluster's own authorities replace them
    needed = before.by_company and before.generation in now.generations
    if needed and continued and not company.has_signed(folder, before.generation):
        raise pulumi.RunError(
            f"certificates.authority.company_folder: {company.lost_files_error(before.generation)}"
        )
    now = now.model_copy(update={"by_company": company.has_signed(folder, now.generation)})
    if now.phase == "trust" and folder and not now.by_company:
        pulumi.log.warn(company.signing_instructions(folder, now.generation))
        return before
    if words := describe_phase(before, now, format_duration(timedelta(seconds=spec.limits.quiet))):
        pulumi.log.info(words)
    if authority.revoke_former and now.phase == "done":
        pulumi.log.warn(LEFT)
    if now.phase == "sign" or now.revoked:
        files = client_files.ROOT / pulumi.get_stack()
        pulumi.log.warn(outputs.new_files_warning(files, spec.kubernetes_client, now.generation))
    return now


def completed_phase(last: Mapping[str, Any]) -> Rotation:
    """The last phase that was completed. Stacks that never renewed their authorities have no record."""
    return Rotation.model_validate(last.get(OUTPUT) or {})


def _last_phase(spec: ClusterSpec, last: Mapping[str, Any]) -> Rotation:
    """The last completed phase, after what an interrupted run has changed since then."""
    known = completed_phase(last)
    if known.phase != "trust":
        return known
    if spec.certificates.authority.generation < known.generation:
        return (
            known.model_copy(update={"phase": "sign"})
            if _has_signed(spec, known.generation)
            else known
        )
    for outputs_of_pki in outputs_by_urn(stack_state.recorded_resources(), PKI).values():
        return last_valid_phase(known, Rotation.model_validate(outputs_of_pki.get("renewal") or {}))
    return known


def _has_signed(spec: ClusterSpec, generation: int) -> bool:
    """Whether an interrupted run has signed certificates, which may be on hosts already."""
    resources = stack_state.recorded_resources()
    return any(
        certificates_signed_by(resources, authority_name(spec.name, plane, generation))
        for plane in PLANES
    )


def _must_check_again(spec: ClusterSpec, last: Rotation) -> bool:
    """Whether the check that has passed says too little about the clients of today. Prints why."""
    if last.phase != "check" or last.refused or spec.certificates.authority.revoke_former:
        return False
    if last.accepted is None:
        reason = "an earlier version of this program made the last check, at only one member"
    elif pulumi.runtime.is_dry_run() and not spec.probe:
        reason = ""
    else:
        from etcd_cluster.components.pki.connected import reason_to_check_again  # noqa: PLC0415  slow to import

        reason = reason_to_check_again(last.accepted)
    if reason:
        pulumi.log.info(f"this run repeats the phase 'check', because {reason}")
    return bool(reason)


def phase_after_run(last: Rotation, now: Rotation, result: Mapping[str, Any]) -> Rotation:
    """The last completed phase after this run. A rollout that paused or was left out completes no phase."""
    refused = result["refused"]
    if not result["applied"] or result["waiting"] or (now.phase == "check" and refused is None):
        return last
    accepted = None if result["accepted"] is None else tuple(result["accepted"])
    return now.model_copy(update={"refused": tuple(refused or ()), "accepted": accepted})


def record_phase(last: Mapping[str, Any], now: Rotation, cluster: Cluster) -> None:
    """Exports the last completed phase. Stacks that never renewed their authorities have no such output."""
    before = completed_phase(last)
    if now == before == Rotation():
        return
    result = pulumi.Output.all(
        applied=cluster.applied,
        waiting=cluster.waiting,
        refused=cluster.refused,
        accepted=cluster.accepted,
    )
    pulumi.export(
        OUTPUT,
        result.apply(lambda known: phase_after_run(before, now, known).model_dump(mode="json")),
    )
