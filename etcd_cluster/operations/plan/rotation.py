"""Decides how a running cluster gets new certificate authorities. Pure, and total.

Each run of `pulumi up` does one phase. A phase counts only after a rollout in which every member was healthy, with a
process that was started with the trust bundles of this phase.
"""

from etcd_cluster.operations.state.authorities import Phase, Rotation


def next_phase(
    last: Rotation, generation: int, *, revoked: bool, new_clients: bool = False
) -> Rotation | str:
    """The phase after the last one that was completed, or why this generation is refused.

    `new_clients`: clients may be connected that the last phase `check` did not accept.
    """
    if last.phase == "done" and generation == last.generation + 1:
        return Rotation(generation=generation, phase="trust", revoked=revoked, attempt=last.attempt)
    if last.phase == "trust" and generation == last.generation - 1:
        return Rotation(generation=generation)
    if generation != last.generation:
        return _refusal(last)
    revoked = revoked or last.revoked  # otherwise, members trust a stolen key again
    phase: Phase = "done"
    if last.phase == "trust":
        phase = "sign"
    elif not revoked and last.phase != "done" and (new_clients or not last.has_passed_check):
        phase = "check"
    return Rotation(
        generation=generation,
        phase=phase,
        revoked=revoked and phase != "done",
        attempt=last.attempt + 1 if phase == "check" else 0,
    )


def last_valid_phase(last: Rotation, begun: Rotation) -> Rotation:
    """The completed phase `trust`, or the state before it if a run has begun to cancel it, and did not finish.

    `begun` is the phase that the last run has begun. After such a run, some members may trust only the former
    authority. The new attempt has another number. So `trust` counts again only after this attempt was completed.
    """
    if begun == last or begun.phase == "sign":
        return last
    return Rotation(generation=last.generation - 1, attempt=last.attempt + 1)


def _refusal(last: Rotation) -> str:
    there, former = last.generation, last.generation - 1
    match last.phase:
        case "done":
            reason, fix = "the authorities have", f"to keep them, or {there + 1} to replace them"
        case "trust":
            reason, fix = (
                f"generation {former} is being replaced by",
                f"to continue, or {former} to cancel this",
            )
        case _:
            reason, fix = "certificates are already signed by", "to finish the renewal"
    return f"is not possible, because {reason} generation {there}. Write {there} {fix}"


def describe_phase(last: Rotation, now: Rotation, quiet: str) -> str:
    """What this run does; empty if it renews no authority. `quiet` is limits.quiet as text."""
    if now.phase == last.phase == "done":
        return ""
    former, new = f"generation {now.generation - 1}", f"generation {now.generation}"
    texts = {
        "trust": f"each member restarts once, and then trusts {former} and {new}",
        "sign": f"all members and clients get new keys, and certificates of {new}. No member restarts. Clients with "
        f"files of {former} can still connect",
        "check": f"one member after the other trusts only {new}, the first one for {quiet}, to find clients that "
        f"still use {former}. Each restarts before and after that. All members keep {former} in this run",
        "done": f"each member restarts once, and then trusts only {new}. Clients with files of {former} are refused",
    }
    if now.revoked:
        texts["trust"] = (
            f"each member restarts once, and then refuses all clients with files of {former}. Members still accept "
            f"{former} from each other, because the cluster would lose its quorum without it"
        )
        restart = "" if last.revoked else "Each member restarts once. "
        texts["sign"] = (
            f"all members get new keys, and certificates of {new}. {restart}Clients with files of {former} are refused"
        )
    if now.generation < last.generation:
        texts["done"] = (
            f"the renewal is cancelled. Each member restarts once, and then trusts only {new}"
        )
    files_changed = now.trust("client").signs > last.trust("client").signs
    files = "give every client its new files, then " if files_changed else ""
    next_run = (
        ""
        if now.phase == "done"
        else f". After this run, {files}run 'pulumi up' again for the next phase"
    )
    return f"renewal of the certificate authorities, {now}: {texts[now.phase]}{next_run}"
