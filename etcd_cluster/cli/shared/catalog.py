"""Maps command names to modules. Pulumi starts many commands, so each imports only its own."""

from importlib import import_module
from typing import Any

from etcd_cluster.cli.shared.declaration import Subcommand

PACKAGE = "etcd_cluster.cli"
MODULES = {  # in the order of --help
    "init": "init",
    "bundle": "bundle",
    "status": "status.command",
    "clients": "clients",
    "preview": "preview",
    "plan": "plan",
    "history": "history",
    "logs": "logs",
    "preflight": "preflight.command",
    "observe": "observe",
    "report": "report",
    "converge": "converge",
    "etcdctl": "etcdctl.command",
    "defrag": "maintenance.defrag",
    "free-space": "maintenance.free_space",
    "restart": "maintenance.restart",
    "reboot": "maintenance.reboot",
    "backups": "backups.listing",
    "backup": "backups.backup",
    "drill": "backups.drill",
    "restore": "restore.command",
    "keys": "keys.listing",
    "restore-keys": "keys.restore",
    "compare": "compare",
    "promote": "promote",
    "help": "help",
    "join": "members.join",
    "leave": "members.leave",
    "shutdown": "members.shutdown",
    "vacate": "members.vacate",
    "guard": "members.guard",
    "relay": "members.relay",
    "vm-address": "members.vm_address",
    "check-logins": "members.check_logins",
    "last-backup": "backups.last_backup",
    "pre-destroy": "pre_destroy",
    "run-etcdctl": "etcdctl.for_output",
}


def load_command(name: str) -> Subcommand[Any]:
    """Import the module of the named command, and return its COMMAND declaration."""
    command: Subcommand[Any] = import_module(f"{PACKAGE}.{MODULES[name]}").COMMAND
    return command
