"""Offers the key `open_firewall`, if firewalld or ufw keeps members or clients out."""

from collections.abc import Sequence

from etcd_cluster.operations.commands.init.terminal import ask, tell
from etcd_cluster.operations.commands.shared.selected_stack import is_terminal
from etcd_cluster.operations.preflight.finding import Finding


def agrees_to_open(findings: Sequence[Finding], *, yes: bool) -> bool:
    """Asks on a terminal. --yes is no answer: scripts have it for the keys of hosts."""
    lines = [f"{one.host}: {one.found}." for one in findings if one.check == "firewall"]
    if not lines or yes or not is_terminal():
        return False
    offer = "'pulumi up' can add these rules, and 'pulumi destroy' removes them. Your rules stay."
    tell("\n".join([*lines, offer]))
    return ask("Let 'pulumi up' open the firewall for etcd? [yes/no]").lower() in ("y", "yes")
