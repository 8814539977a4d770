"""Decides the phases in which an adopted cluster gets its stack's certificates. Pure.

These are the phases of a rotation, and every input has a result. But the stack lacks the private
keys of the former CAs, so clients need their new files before members do: `check` precedes `sign`.
"""

from collections.abc import Collection
from datetime import datetime

from etcd_cluster.advice.fixes import SKIP_CLIENT_CHECK
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import manual_page, quoted_pulumi
from etcd_cluster.state.authorities import Phase, Rotation

PAGE = manual_page("adoption")


def next_adoption_phase(
    last: Rotation,
    *,
    replace: bool,
    revoked: bool,
    new_clients: bool = False,
    begun: Rotation | None = None,
) -> Rotation:
    """Return the next phase in replacing an adopted cluster's certificates, after `last`.

    The first phase, `trust`, is returned until `replace` is set. `revoked` skips the `check` phase,
    which tests whether clients still need the old certificates. `new_clients` repeats that phase,
    because clients may have connected that the last test did not accept. `begun` is the phase that
    the latest run started. A revocation that has begun continues, whatever the configuration says.
    """

    def phase(name: Phase, *, revoked: bool = False, attempt: int = 0) -> Rotation:
        return Rotation(
            generation=last.generation, phase=name, revoked=revoked, attempt=attempt, adopted=True
        )

    has_revoked = last.revoked or bool(begun and begun.revoked)
    revoked = revoked or has_revoked
    goes_back = not replace and not has_revoked
    if begun and _must_sign_again(last, begun, goes_back=goes_back):
        return phase("sign", revoked=revoked and not goes_back, attempt=last.attempt + 1)
    if goes_back:
        return phase("trust")
    if last.phase == "sign":
        return Rotation(generation=last.generation, revoked=revoked and not last.revoked)
    if revoked or (last.has_passed_check and not new_clients):
        return phase("sign", revoked=revoked)
    return phase("check", attempt=last.attempt + 1)


def _must_sign_again(last: Rotation, begun: Rotation, *, goes_back: bool) -> bool:
    """Return whether an unfinished run has moved members from `sign` in the other direction.

    Members in `done` reject the certificates of members in `trust`. Both work with those in `sign`.
    """
    is_repeating = begun.phase == "sign" and begun.attempt > last.attempt
    is_opposite = begun.phase == ("done" if goes_back else "trust")
    return last.phase == "sign" and (is_repeating or is_opposite)


def describe_adoption_phase(now: Rotation, quiet: str) -> str:
    """Describe what this run does in phase `now` of replacing an adopted cluster's certificates.

    `now` must be later than the first phase, `trust`. `quiet` is the setting `limits.quiet` as
    text: how long the first member is tested to find clients that lack their new certificates.
    """
    again = f"After this run, run {quoted_pulumi('up')} again for the next phase"
    match now.phase:
        case "check":
            effect = (
                "each member in turn serves and accepts only the certificates of this stack "
                f"on its client port, the first one for {quiet}, to find clients without their new "
                f"files. Each restarts before and after that. {again}"
            )
        case "sign" if now.revoked:
            effect = (
                "each member restarts once, with the certificates of this stack. "
                f"Clients without their new files are refused. {again}"
            )
        case "sign" if now.attempt:
            effect = (
                "the last run was not finished, so all members first return to this phase. "
                f"Those that no longer trust the former CAs restart. {again}"
            )
        case "sign":
            effect = (
                "all members get the certificates of this stack. No member restarts. "
                f"Clients without the new ca.crt cannot connect any more. {again}"
            )
        case _:
            effect = (
                "each member restarts once, and then trusts only the CAs of this stack. "
                "Clients with a former certificate are refused"
            )
    return f"certificates of the adopted cluster, phase '{now.phase}': {effect}"


def former_certificates_warning(expires: datetime, folder: str, *, by_hand: bool) -> str:
    """Return the warning that an adopted cluster still uses its original certificates.

    `folder` contains the clients' new certificate files. `by_hand` means that the user must copy
    these files, because some client has no configured hosts.
    """
    files = f"give every client its new files from {folder} and restart it, " if by_hand else ""
    return (
        "members use the certificates that they had before the adoption, and trust the former "
        f"CAs in addition to those of this stack. The first of them expires on {expires.date()}, "
        "and this program cannot renew it. "
        "Before the phase 'sign', no member can be added, or rebuilt on a new or reinstalled host. "
        f'To continue, {files}set adopted_certificates to "replace", '
        f"then run {quoted_pulumi('up')} ({PAGE})"
    )


def adoption_verdict(obstacles: Collection[str], accepted: Collection[str], folder: str) -> str:
    """Return the result of checking whether clients need an adopted cluster's old certificates.

    The check failed if there are `obstacles`. `accepted` lists the clients that connected, and
    `folder` contains the new client files.
    """
    if obstacles:
        lines = "".join(f"\n  - {line}" for line in obstacles)
        problem = (
            f"the check failed, so all members keep their former certificates:{lines}\n"
            f"The new files are in {folder}. Then run {quoted_pulumi('up')}, "
            "which repeats the check"
        )
        return problem_with_fix(problem, [SKIP_CLIENT_CHECK])
    clients = ", ".join(sorted(accepted)) or "none"
    return (
        "the check passed: no client needs the former certificates. "
        f"These clients connected: {clients}. "
        "The next 'pulumi up' gives all members the certificates of this stack. "
        "If another client is connected by then, it repeats the check instead"
    )
