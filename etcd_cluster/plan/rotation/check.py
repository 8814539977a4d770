"""Evaluates the `check` phase of a CA rotation. Pure.

In this phase, each member in turn runs without the previous CA.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field

from etcd_cluster.advice.fixes import SKIP_CLIENT_CHECK
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.state.rejections import Rejection, client_name

RefusedClient = tuple[str, str]  # a client, and the reason


@dataclass(kw_only=True)
class Trial:
    """The clients that one member accepted or rejected in a test run without the previous CA."""

    member: str
    expected: set[str]  # clients that were connected to it before
    known: set[RefusedClient]  # clients that members refused earlier, with both CAs
    # Whether its journal showed every test connection that this program made it reject.
    has_journal: bool = True
    accepted: set[str] = field(default_factory=set)
    rejections: set[Rejection] = field(default_factory=set)
    # Clients that it refused, but accepted with the chain to the previous CA.
    with_certificate: set[str] = field(default_factory=set)

    def rejections_by_client(self) -> dict[str, list[Rejection]]:
        """Return the rejected connections that removing the previous CA may have caused, by client.

        Clients are identified by address. One that was rejected for the same reason before this
        test is omitted, unless its address also had a working connection and the reason may be the
        CA. Several clients then share that address, and etcd's log does not show which of them was
        rejected.
        """
        by_client: dict[str, list[Rejection]] = {}
        for rejection in sorted(self.rejections, key=lambda one: one.reason):
            client = client_name(rejection.source, self.member)
            may_hide_another = client in self.expected and rejection.is_about_authority
            is_known = (client, rejection.reason) in self.known and not may_hide_another
            if not (rejection.is_own_test or is_known):
                by_client.setdefault(client, []).append(rejection)
        return by_client


def refused_clients(member: str, rejections: Iterable[Rejection]) -> set[RefusedClient]:
    """Return (client, reason) for each of the connections that this member rejected."""
    return {(client_name(rejection.source, member), rejection.reason) for rejection in rejections}


def accepted_clients(trials: Iterable[Trial]) -> set[str]:
    """Return the clients that kept a connection to a member running without the previous CA."""
    return {client for trial in trials for client in trial.accepted}


def needs_trial(connected: Collection[str], trials: Sequence[Trial]) -> bool:
    """Return whether a CA rotation must also test the next member without the previous CA.

    `connected` lists that member's clients, and `trials` the results of the members tested so far.
    While no client was rejected, every member is tested, because a client may use only one member
    and share its address with other clients. After a rejection, a member is tested (and so
    restarted) only if it has clients that no test has seen yet.
    """
    if not all(trial.has_journal for trial in trials):
        return False
    refused = {client for trial in trials for client in trial.rejections_by_client()}
    return not refused or bool(set(connected) - refused - accepted_clients(trials))


def obstacles(trials: Sequence[Trial], generation: int) -> list[str]:
    """Return one line per client or member that prevents removing the previous CA."""
    lines: dict[str, str] = {}
    for trial in trials:
        for client, rejections in trial.rejections_by_client().items():
            advice = _advice(client, rejections, trial, generation)
            lines.setdefault(client, f"{client}, at {trial.member}: {advice}")
    accepted = accepted_clients(trials)
    for trial in trials:
        if not trial.has_journal:
            lines[trial.member] = _no_journal_text(trial.member)
        elif not trial.rejections_by_client():
            # With rejections, the trial ended before all clients could connect
            for client in trial.expected - accepted:
                lines.setdefault(client, _not_reconnected_text(client, trial.member))
    return sorted(lines.values())


def _advice(client: str, rejections: Sequence[Rejection], trial: Trial, generation: int) -> str:
    if client in trial.with_certificate and all(rejection.is_distrust for rejection in rejections):
        return (
            f"it has its new certificate, but does not trust generation {generation} yet. "
            "Restart it, because a client reads ca.crt only when it starts. "
            "If this line appears again, it lacks the new ca.crt"
        )
    reasons = dict.fromkeys(rejection.reason for rejection in rejections)
    advice = (
        f"{'; '.join(reasons)}. Give it its new files, then restart it. "
        "If it has them, it lacks only the restart"
    )
    if all((client, reason) in trial.known for reason in reasons):
        return (
            f"{advice}. A client at this address was refused before the check too: "
            "repair or stop that client"
        )
    return advice


def _not_reconnected_text(client: str, member: str) -> str:
    return (
        f"{client}, at {member}: it was connected before the check, and did not connect again, "
        "so its files are not known. Give it its new files, and restart it. "
        "If it connects only now and then, increase limits.quiet"
    )


def _no_journal_text(member: str) -> str:
    return (
        f"{member}: its journal does not show a connection that {member} has rejected for a test, "
        "so it would not show clients either. "
        "Repair journald on its host, until 'journalctl -u etcd' prints new lines of etcd"
    )


def failure_text(cluster: str, generation: int, lines: Iterable[str], folder: str) -> str:
    """Return the message that clients may still need the previous CA, so it is kept.

    `lines` gives the reasons. `folder` contains the new client files.
    """
    indented = "".join(f"\n  - {line}" for line in lines)
    problem = (
        f"the check failed, so all members of {cluster} "
        f"keep the CAs of generation {generation - 1}:{indented}\n"
        f"The new files are in {folder}. "
        "For API servers, the output kubeadm_external_etcd names their places. "
        f"Then run {quoted_pulumi('up')}, which repeats the check"
    )
    return problem_with_fix(problem, [SKIP_CLIENT_CHECK])


def postponed_text(cluster: str, problems: Iterable[str]) -> str:
    """Return the message that a CA rotation waits because client hosts lack their new files."""
    lines = "".join(f"\n{problem}" for problem in problems)
    problem = (
        f"the check has not started, and all members of {cluster} keep the previous CAs, "
        f"because these clients would be locked out:{lines}\n"
    )
    return problem_with_fix(problem, [SKIP_CLIENT_CHECK])


def success_text(generation: int, accepted: Collection[str]) -> str:
    """Return the message that no client needs the previous CA generation any more."""
    clients = "No client connected"
    if accepted:
        clients = f"These clients connected: {', '.join(sorted(accepted))}"
    return (
        f"the check passed: no client needs generation {generation - 1}. "
        f"Each member ran without it, and refused no client. {clients}. "
        f"The next 'pulumi up' makes all members trust only generation {generation}. "
        "If another client is connected by then, it repeats the check instead"
    )
