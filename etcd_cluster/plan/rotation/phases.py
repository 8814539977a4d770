"""Decides the phases in which a running cluster gets new certificate authorities (CAs). Pure.

Every input has a result. Each `pulumi up` does one phase. A phase is complete only after a rollout
in which every member was healthy, in a process started with the trust bundles of that phase.
"""

from etcd_cluster.advice.actions import (
    COMPANY_FOLDER_KEY,
    GENERATION_KEY,
    REPLACE_ADOPTED,
    REVOKE_FORMER,
    UP,
    RemoveKey,
    generation_action,
)
from etcd_cluster.advice.fixes import Action, fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.config.namespace import key_path
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.authorities import Rotation, RotationPhases


def next_phase(
    last: Rotation,
    generation: int,
    *,
    revoked: bool,
    new_clients: bool = False,
    revoked_before: int = 0,
) -> Rotation | Refusal:
    """Return the CA rotation phase that follows `last`, or why `generation` is not allowed.

    `generation` is the configured CA generation. `revoked` skips the `check` phase, which tests
    whether clients still need the previous CA. `new_clients` repeats that phase, because clients
    may have connected that the last test did not accept. A run, even a failed one, has begun
    to revoke the generations before `revoked_before`.

    CRITICAL: a revocation that has begun must finish, or members would trust a stolen key again.
    """
    if generation < revoked_before:
        return _refuse_return_to_revoked(revoked_before, generation)
    revoked = revoked or generation == revoked_before
    if last.phase == "done" and generation == last.generation + 1:
        return Rotation(generation=generation, phase="trust", revoked=revoked, attempt=last.attempt)
    if last.phase == "trust" and generation == last.generation - 1:
        return Rotation(generation=generation)  # the rotation is cancelled
    if generation != last.generation:
        return _refuse_generation(last, generation)
    starts_revoking = revoked and not last.revoked and last.phase != "done"
    revoked = revoked or last.revoked
    if last.phase == "trust":
        return Rotation(generation=generation, phase="sign", revoked=revoked, attempt=0)
    needs_check = new_clients or not last.has_passed_check
    if last.phase != "done" and needs_check and not revoked:
        attempt = last.attempt + 1
        return Rotation(generation=generation, phase="check", revoked=False, attempt=attempt)
    return Rotation(generation=generation, phase="done", revoked=starts_revoking, attempt=0)


def last_valid_phase(
    last: Rotation, begun: Rotation, generation: int, *, has_signed: bool
) -> Rotation:
    """Return the phase from which a CA rotation continues, allowing for an interrupted run.

    `last` is the last completed phase, `begun` the one that the latest run started, and
    `generation` the configured one. Only a completed `trust` phase can lose its validity:
    - If the new CAs have signed a certificate (`has_signed`), members may use it, so the rotation
      can no longer be cancelled.
    - If a run began to cancel the rotation, some members may trust only the previous CA again. The
      result is then the state before the rotation, with a new attempt number.
    """
    if last.phase != "trust":
        return last
    if generation < last.generation:
        return copy_with(last, phase="sign") if has_signed else last
    if begun == last or begun.phase == "sign":
        return last
    return Rotation(generation=last.generation - 1, attempt=last.attempt + 1)


def refuse_idle_revocation(phases: RotationPhases, generation: int) -> Refusal | None:
    """Return a refusal if previous keys would work after this run, despite `revoke_former`.

    `generation` is the configured CA generation.
    """
    if phases.is_revoking:
        return None
    now = phases.now
    unwanted = fix_option(
        RemoveKey(key=REVOKE_FORMER.key),
        UP,
        when="you want no revocation now",
        note="Otherwise, the next rotation refuses all clients until they have their new files.",
    )
    edit: Action
    if now.adopted:
        cause, edit = "`adopted_certificates` keeps the former CAs", REPLACE_ADOPTED
    elif generation > now.generation:
        cause = f"your company has not signed the CAs of generation {generation} yet"
        edit = RemoveKey(key=COMPANY_FOLDER_KEY)
        note = "That run writes the requests. Add the key again when they are signed."
        unwanted = copy_with(unwanted, when="the revocation can wait for that", note=note)
    else:
        cause, edit = f"generation {generation} stays in use", generation_action(generation + 1)
    problem = (
        f"{key_path(REVOKE_FORMER.key)} revokes nothing, because {cause}. {_working_keys(now)}."
    )
    revoke = fix_option(edit, UP, when="a private key was stolen")
    return Refusal(problem=problem, fix=(revoke, unwanted))


def _working_keys(now: Rotation) -> str:
    if now.adopted:
        return "All private keys keep working"
    generations = " and ".join(map(str, now.trust("client").trusted))
    earlier = ", and earlier ones are refused" if now.generations[0] > 1 else ""
    return f"All private keys of generation {generations} keep working{earlier}"


def _refuse_return_to_revoked(current: int, wanted: int) -> Refusal:
    problem = (
        f"{key_path(GENERATION_KEY)}: {wanted} is not possible, "
        "because a run has begun to revoke the "
        f"certificates of generation {current - 1}. Members would accept a stolen key again."
    )
    note = (
        "If the revocation is not finished, this finishes it, and updates the hosts of all clients."
    )
    return Refusal(problem=problem, fix=(fix_option(generation_action(current), UP, note=note),))


def _refuse_generation(last: Rotation, wanted: int) -> Refusal:
    current = last.generation
    match last.phase:
        case "done":
            reason = "the CAs have"
            purposes = {current: "keep them", current + 1: "replace them"}
        case "trust":
            reason = f"generation {current - 1} is being replaced by"
            purposes = {current: "continue the rotation", current - 1: "cancel it"}
        case _:
            reason = "certificates are already signed by"
            purposes = {current: "finish the rotation"}
    fix = tuple(
        fix_option(generation_action(generation), UP, when=f"you want to {purpose}")
        for generation, purpose in purposes.items()
    )
    problem = (
        f"{key_path(GENERATION_KEY)}: {wanted} is not possible, "
        f"because {reason} generation {current}."
    )
    return Refusal(problem=problem, fix=fix)


def describe_phase(last: Rotation, now: Rotation, quiet: str, *, by_hand: bool = True) -> str:
    """Describe what this run does for a CA rotation, or return "" if there is no rotation.

    `quiet` is the duration `limits.quiet` as text. `by_hand` means that the user must copy the new
    certificate files to clients, because some client has no configured hosts.
    """
    if now.phase == last.phase == "done":
        return ""
    text = f"rotation of the certificate authorities, {now}: {_effect_of_phase(last, now, quiet)}"
    if now.phase == "done":
        return text
    has_new_client_files = now.trust("client").signs > last.trust("client").signs
    files = "give every client its new files, then " if has_new_client_files and by_hand else ""
    return f"{text}. After this run, {files}run {quoted_pulumi('up')} again for the next phase"


def _effect_of_phase(last: Rotation, now: Rotation, quiet: str) -> str:
    previous = f"generation {now.generation - 1}"
    new = f"generation {now.generation}"
    match now.phase:
        case "trust" if now.revoked:
            return (
                f"each member restarts once, "
                f"and then refuses all clients with files of {previous}. "
                f"Members still accept {previous} from each other, "
                "because the cluster would lose its quorum without it"
            )
        case "trust":
            return f"each member restarts once, and then trusts {previous} and {new}"
        case "sign" if now.revoked:
            restart = "" if last.revoked else "Each member restarts once. "
            return (
                f"all members get new keys, and certificates of {new}. "
                f"{restart}Clients with files of {previous} are refused"
            )
        case "sign":
            return (
                f"all members and clients get new keys, and certificates of {new}. "
                f"No member restarts. Clients with files of {previous} can still connect"
            )
        case "check":
            return (
                f"each member in turn trusts only {new}, the first one for {quiet}, "
                f"to find clients that still use {previous}. Each restarts before and after that. "
                f"All members keep {previous} in this run"
            )
        case "done" if now.generation < last.generation:
            return (
                f"the rotation is cancelled. Each member restarts once, and then trusts only {new}"
            )
        case _:
            return (
                f"each member restarts once, and then trusts only {new}. "
                f"Clients with files of {previous} are refused"
            )
