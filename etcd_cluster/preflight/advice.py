"""Advice for errors that have several common causes. The first matching row wins. Pure."""

import re
from collections.abc import Sequence

from etcd_cluster.advice.actions import SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.text_layout import with_commands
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


def login_advice(target: DesiredMember) -> str:
    """Return advice for a failed SSH connection, whose error already shows how far it got."""
    lead = "make this command work, which shows each stage of the connection"
    check = target.host.check_command
    advice = with_commands(lead, check) if check else "repair the SSH access to this host"
    if target.data_volume or not target.is_reached_directly:
        return advice
    return f"{advice}If SSH uses another address than etcd, set `ssh_address` or `jump`"


def _first_match(rows: Sequence[tuple[str, str]], error: str) -> str:
    return next(advice for pattern, advice in rows if re.search(pattern, error))
