"""What the user asks of `init`."""

from argparse import ArgumentParser, ArgumentTypeError
from dataclasses import dataclass
from ipaddress import ip_network

from etcd_cluster.config.addresses import Subnet
from etcd_cluster.operations.commands.init.software import ETCD_VERSION, RESTIC_VERSION
from etcd_cluster.operations.commands.shared.declaration import CommandOptions

DEFAULT_STACK = "production"
SOURCE = "VERSION|FILE|DIRECTORY|URL"


@dataclass(frozen=True, kw_only=True)
class InitRequest(CommandOptions):
    """The options of `init`."""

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

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Declares the hosts, and what cannot be read from them."""
        hosts = "a host for a member, named as for ssh; of a running cluster, one is enough"
        parser.add_argument("hosts", nargs="+", metavar="[USER@]HOST[:PORT]", help=hosts)
        stack = f"the name of the stack and of its cluster (default: {DEFAULT_STACK})"
        parser.add_argument("--stack", type=str.strip, metavar="NAME", help=stack)
        identity = (
            "the private key for the logins; the stack stores it as a secret "
            "(default: the SSH agent, or else the key that ssh uses)"
        )
        parser.add_argument("--identity", "-i", type=str.strip, metavar="KEY", help=identity)
        sudo = (
            "a file with the password for sudo; the stack stores it as a secret "
            "(default: ask in a terminal, if sudo needs one)"
        )
        parser.add_argument("--sudo-password-file", metavar="FILE", help=sudo)
        release = f"the release of etcd, with SHA256SUMS beside it (default: {ETCD_VERSION})"
        parser.add_argument("--release", type=str.strip, metavar=SOURCE, help=release)
        store = "make regular backups in s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH or /PATH"
        parser.add_argument("--backup", type=str.strip, metavar="STORE", help=store)
        restic = f"the release of restic, for --backup (default: {RESTIC_VERSION})"
        parser.add_argument("--restic", type=str.strip, metavar=SOURCE, help=restic)
        network = "the network for etcd, if hosts have several addresses"
        parser.add_argument("--network", type=_parse_network, metavar="SUBNET", help=network)
        firewall = "let 'pulumi up' keep the rules for etcd in firewalld and ufw"
        parser.add_argument("--open-firewall", action="store_true", help=firewall)
        more = "write nothing, and print the lines that add these hosts to the members of a stack"
        parser.add_argument("--add", action="store_true", help=more)
        yes = "ask nothing: trust the keys of hosts that known_hosts does not have"
        parser.add_argument("--yes", "-y", action="store_true", help=yes)
        parser.add_argument("--json", action="store_true", help="print JSON")

    @property
    def conflict(self) -> str:
        """Why these options do not go together; empty if they do."""
        if not self.typed_hosts:
            return "name at least one host"
        if self.add and (self.release or self.backup or self.restic):
            return "--add prints only members: leave out --release, --backup and --restic"
        if self.add and self.open_firewall:
            return "--add prints only members: set `open_firewall: true` in the stack instead"
        if self.restic and not self.backup:
            return "--restic needs --backup"
        return ""


def _parse_network(text: str) -> Subnet:
    try:
        return ip_network(text.strip(), strict=False)
    except ValueError:
        raise ArgumentTypeError(f"'{text}' is not a subnet such as 192.0.2.0/24") from None
