"""Determines which phase of a CA rotation this run performs."""

from datetime import timedelta

import pulumi

from etcd_cluster.advice.actions import (
    GENERATION_KEY,
    REVOKE_FORMER,
    UP,
    RemoveKey,
    generation_action,
)
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.quantities import format_duration
from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.components.common.private_files import cluster_folders
from etcd_cluster.components.engine import messages
from etcd_cluster.components.pki import company, cross_signing
from etcd_cluster.components.pki.authority import authority_name
from etcd_cluster.components.pki.revocations import revoked_before
from etcd_cluster.components.stack.applied import plain_changes
from etcd_cluster.components.stack.recorded_keys import (
    PKI,
    certificates_signed_by,
)
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.certificates import ADMIN
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.plan.rotation.phases import (
    describe_phase,
    last_valid_phase,
    next_phase,
    refuse_idle_revocation,
)
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.authorities import PLANES, Rotation, RotationPhases
from etcd_cluster.state.client_hosts.hosts import client_host_name
from etcd_cluster.state.recorded import AUTHORITY, MEMBERSHIP, LastRun, of_type


def rotation_phases(spec: ClusterSpec, state: RecordedState) -> RotationPhases:
    """Return the last completed phase of the CA rotation, and the phase of this run.

    Raise RunError if the configured CA generation is invalid.
    """
    return RotationPhases(completed=completed_phase(state.last), now=_phase_of_run(spec, state))


def _phase_of_run(spec: ClusterSpec, state: RecordedState) -> Rotation:
    authority = spec.certificates.authority
    folder = authority.company_folder
    if not (state.last.cluster_id or state.last.healthy_since):
        _refuse_loss_of_authorities(spec, state)
        first = Rotation(generation=authority.generation)  # of a new cluster
        return copy_with(first, by_company=company.has_signed(spec, state, first))
    before = _last_phase(spec, state)
    now = next_phase(
        before,
        authority.generation,
        revoked=authority.revoke_former == "now",
        new_clients=must_check_again(spec, before, state),
        revoked_before=revoked_before(state),
    )
    if isinstance(now, Refusal):
        raise messages.RefusedRunError(now)
    now = copy_with(now, by_company=company.has_signed(spec, state, now))
    may_wait = now.generation > revoked_before(state)
    if now.phase == "trust" and folder and not now.by_company and may_wait:
        messages.warn(company.signing_instructions(spec, is_new=False))
        return before
    _print_phase(spec, before, now, is_signer=cross_signing.has_cross_signed(state))
    return now


def _refuse_loss_of_authorities(spec: ClusterSpec, state: RecordedState) -> None:
    """Raise RunError if this run would delete running CAs whose generation was never recorded.

    This happens if the first run was killed, or if an earlier release created the cluster inside a
    callback of `Output.apply`, where it recorded no outputs. Members may run once the state has a
    membership. The generation is then read from the CAs' resource names.
    """
    memberships = (state.command(f"-{name}{MEMBERSHIP}").urn for name in spec.members)
    if not (state.is_bootstrapped or any(memberships)):
        return
    generation = spec.certificates.authority.generation
    prefix = f"{state.cluster}-client-authority-g"
    names = [authority.name for authority in of_type(state.resources, AUTHORITY)]
    recorded = [int(name.removeprefix(prefix)) for name in names if name.startswith(prefix)]
    if recorded and generation != min(recorded):
        problem = (
            f"{key_path(GENERATION_KEY)}: {generation} would delete the certificate authorities "
            "of the running cluster, because no run has recorded their generation yet"
        )
        set_back = generation_action(min(recorded))
        fix = fix_option(set_back, UP, note="After that, you can start a rotation.")
        raise messages.RefusedRunError(problem_with_fix(problem, [fix]))


def _print_phase(spec: ClusterSpec, before: Rotation, now: Rotation, *, is_signer: bool) -> None:
    quiet = format_duration(timedelta(seconds=spec.limits.quiet))
    if description := describe_phase(before, now, quiet, by_hand=bool(spec.clients_by_hand)):
        messages.inform(f"{spec.name}: {description}")
    if not now.has_new_client_files:
        return
    files = cluster_folders(spec).clients
    by_hand, kubernetes = spec.clients_by_hand, spec.kubernetes_client
    # With the files of this cluster, a `client_for_both` client would lose its own cluster.
    if kubernetes != ADMIN and not spec.clients_with_hosts and not is_signer:
        messages.warn(outputs.new_files_warning(files, kubernetes, now.generation))
        by_hand.remove(kubernetes)
    if by_hand:
        messages.warn(outputs.other_clients_warning(files, by_hand))


def check_revocation(spec: ClusterSpec, state: RecordedState, phases: RotationPhases) -> None:
    """Raise RunError if this run adds `revoke_former` without effect. Warn if it was left set."""
    authority = spec.certificates.authority
    if not (authority.revoke_former and state.last.cluster_id):
        return
    if refusal := refuse_idle_revocation(phases, authority.generation):
        if not plain_changes(spec, state).previous_text(*REVOKE_FORMER.key):
            raise messages.RefusedRunError(refusal)
        messages.warn(refusal.message)
    elif phases.now.phase == "done":
        _warn_that_key_stays()


def _warn_that_key_stays() -> None:
    problem = (
        f"{key_path(REVOKE_FORMER.key)} is still set, so the next rotation of the CAs would refuse "
        "all clients until they have their new files"
    )
    remove = fix_option(RemoveKey(key=REVOKE_FORMER.key), when="this run succeeds")
    messages.warn(problem_with_fix(problem, [remove]))


def completed_phase(last: LastRun) -> Rotation:
    """Return the last completed phase of the CA rotation, or the default if there was none."""
    return Rotation.model_validate(last.authorities)


def begun_phase(state: RecordedState, default: Rotation | None = None) -> Rotation:
    """Return the phase that the latest run started, or the default if that run ended a rotation."""
    begun = state.recorded(PKI, "-pki").outputs.get("renewal")
    return Rotation.model_validate(begun) if begun else default or Rotation()


def _last_phase(spec: ClusterSpec, state: RecordedState) -> Rotation:
    """Return the CA rotation's last completed phase, allowing for an interrupted run since then."""
    completed = completed_phase(state.last)
    begun = begun_phase(state) if state.recorded(PKI, "-pki").urn else completed
    generation = spec.certificates.authority.generation
    # Only a cancellation depends on it, and it parses all certificates.
    has_signed = generation < completed.generation and _has_signed(state, completed.generation)
    return last_valid_phase(completed, begun, generation, has_signed=has_signed)


def _has_signed(state: RecordedState, generation: int) -> bool:
    """Return whether the state contains a certificate that a CA of this generation signed."""
    return any(
        certificates_signed_by(state.resources, authority_name(state.cluster, plane, generation))
        for plane in PLANES
    )


def must_check_again(spec: ClusterSpec, last: Rotation, state: RecordedState) -> bool:
    """Return whether a CA rotation must repeat its `check` phase for the clients, and log why."""
    if last.phase != "check" or last.refused or spec.certificates.authority.revoke_former:
        return False
    if last.accepted is None:
        reason = "an earlier version of this program made the last check, at only one member"
    elif unchecked := [name for name in _client_host_names(spec) if name not in last.accepted]:
        reason = f"these client hosts are new since the last check: {', '.join(unchecked)}"
    elif pulumi.runtime.is_dry_run() and not spec.configuration.probe:
        reason = ""
    else:
        from etcd_cluster.components.pki import connected  # noqa: PLC0415  slow to import

        reason = connected.reason_to_check_again(last.accepted, state)
    if reason:
        messages.inform(f"{spec.name}: this run repeats the phase 'check', because {reason}")
    return bool(reason)


def _client_host_names(spec: ClusterSpec) -> list[str]:
    """Return the name of each client host, as it appears in the results of a rollout."""
    clients = spec.clients_with_hosts
    return [
        client_host_name(name, host) for name in clients for host in sorted(clients[name].hosts)
    ]
