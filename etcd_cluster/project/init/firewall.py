"""Offers to set `open_firewall` if firewalld or ufw blocks members or clients."""

from collections.abc import Sequence

from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.preflight.finding import Finding
from etcd_cluster.project.init.terminal import ask, tell


def agrees_to_open(findings: Sequence[Finding], *, yes: bool) -> bool:
    """Return whether the user agrees to open etcd's ports in the firewalls that block them.

    Return False without asking if none blocks them, if there is no terminal, or with --yes, which
    scripts pass only to accept host keys.
    """
    lines = [f"{one.host}: {one.found}." for one in findings if one.check == "firewall"]
    if not lines or yes or not is_terminal():
        return False
    offer = "'pulumi up' can add these rules, and 'pulumi destroy' removes them. Your rules stay."
    tell("\n".join([*lines, offer]))
    return ask("Let 'pulumi up' open the firewall for etcd? [yes/no]").lower() in ("y", "yes")
