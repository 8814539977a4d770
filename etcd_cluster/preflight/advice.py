"""Advice for errors that have several common causes. The first matching row wins. Pure."""

import re
from collections.abc import Sequence

from etcd_cluster.advice.actions import SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.ssh.failure_kinds import FailureKind
from etcd_cluster.state.desired import DesiredMember

PUSH = fix_option(
    SetKey(key=("release", "delivery"), value="push"), when="you prefer to upload the release"
)
DOWNLOADS = (  # by the exit code of curl
    (r"\(5\)|\b407\b", "correct the proxy in the environment of this host"),
    (r"\(6\)", "correct the name in release.url or the name resolution of this host"),
    (r"\((7|28)\)", "let this host connect to that server, in routes and firewalls"),
    (r"\(22\).* 40[13]", "correct the login or the token in release.url"),
    (r"\(22\).* 404", "correct the path in release.url"),
    (r"\(60\).*(expired|not yet valid)", "check the clock of this host and that certificate"),
    (r"\(60\).*subject name", "use a name in release.url that the certificate has"),
    (r"\((60|77)\)", "make this host trust the CA of that server"),
    ("", "correct release.url, make the URL reachable from this host"),
)


def download_advice(failure: str) -> str:
    """Return advice for a host on which curl failed with `failure` to download the release."""
    return f"{_first_match(DOWNLOADS, failure)}.\n{PUSH}"


def reach_advice(failure: str, source: str, places: Sequence[str]) -> str:
    """Return advice for a failed TCP connection from `source`. `places` names the two hosts."""
    route = f"give {source} a route to the `address` of this host"
    allow = (
        f"allow connections from {source} to this port, "
        f"in the firewalls on {', on '.join(places)}, and between them"
    )
    rows = (
        ("Network is unreachable", route),
        # A firewall that rejects packets causes this error too.
        ("No route to host", f"{allow}. If no firewall is in the way, {route}"),
        ("", allow),
    )
    return _first_match(rows, failure)


def login_advice(kind: str, target: DesiredMember) -> str:
    """Return advice for an SSH connection to the member's host that failed with a `FailureKind`."""
    user = target.host.user
    place = f"{target.host.address} port {target.host.port}"
    route = f"make sure that the host runs, and that this machine has a route to {place}"
    if not target.data_volume:
        route += ". If SSH uses another address than etcd, set `ssh_address` or `jump`"
    no_key = "make the SSH key available on this machine"
    rejected = (
        f"make sure that the user '{user}' exists, has the key in authorized_keys, and is "
        "allowed in sshd_config (PermitRootLogin, AllowUsers). The log of sshd has the reason"
    )
    by_kind: dict[str, str] = {
        FailureKind.JUMP_HOST: "repair the login to the jump host: this host was not tried",
        FailureKind.OTHER_HOST_KEY: f"make sure that the right machine answers at {place}",
        FailureKind.NO_KEY: no_key,
        FailureKind.UNUSABLE_KEY: no_key,
        FailureKind.UNRESOLVED: "correct the name, or the name resolution of this machine",
        FailureKind.NO_ROUTE: route,
        FailureKind.NO_ANSWER: f"allow SSH from this machine in all firewalls, {route}",
        FailureKind.PORT_CLOSED: f"make sure that sshd listens at {place}",
        FailureKind.CLOSED_BY_HOST: "read the log of sshd on the host",
        FailureKind.REJECTED: rejected,
        FailureKind.REJECTED_WITH_CAUSE: rejected,
    }
    other = f"make sure that the user '{user}' can log in at {place}, and is root or can use sudo"
    return by_kind.get(kind, other)


def _first_match(rows: Sequence[tuple[str, str]], error: str) -> str:
    return next(advice for pattern, advice in rows if re.search(pattern, error))
