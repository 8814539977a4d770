"""What the user asks of `init`."""

from dataclasses import dataclass

from etcd_cluster.config.addresses import Subnet
from etcd_cluster.operations.commands.shared.declaration import CommandOptions

DEFAULT_STACK = "production"


@dataclass(frozen=True, kw_only=True)
class InitRequest(CommandOptions):
    """The values of the command line."""

    hosts: list[str]
    identity: str | None
    sudo_password_file: str | None
    release: str | None
    backup: str | None
    restic: str | None
    network: Subnet | None
    open_firewall: bool
    add: bool
    yes: bool

    @property
    def typed_hosts(self) -> list[str]:
        """The hosts, also if commas or blanks separate them in one argument."""
        return " ".join(self.hosts).replace(",", " ").split()
