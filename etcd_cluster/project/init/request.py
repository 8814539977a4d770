"""The command-line options of `init`."""

import os
import re
from argparse import ArgumentParser, ArgumentTypeError
from dataclasses import dataclass
from ipaddress import ip_network

from etcd_cluster.common.command import CommandOptions
from etcd_cluster.common.config_model import Malformed
from etcd_cluster.config.addresses import Address, Subnet, parse_address
from etcd_cluster.etcd.members import MOST_MEMBERS
from etcd_cluster.project.init.software import ETCD_VERSION, RESTIC_VERSION

DEFAULT_STACK = "production"
SOURCE = "VERSION|FILE|DIRECTORY|URL"
# The parameters of a URI can have commas: ?sshauth=agent,privkey
TYPED_HOST = re.compile(r"[^\s,]*\?\S*[^\s,]|[^\s,]+")
KEY_SERVICES = ("awskms", "azurekeyvault", "gcpkms", "hashivault")
VM_OPTIONS = ("members", "image", "pool", "vm_network", "addresses", "gateway", "nameservers")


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
    company_folder: str | None
    secrets_provider: str | None
    add: bool
    repair: bool
    yes: bool
    members: int | None
    image: str | None
    pool: str | None
    vm_network: str | None
    addresses: tuple[Address, ...]
    gateway: Address | None
    nameservers: tuple[Address, ...]

    @property
    def typed_hosts(self) -> list[str]:
        """The host arguments, split at commas and spaces."""
        return TYPED_HOST.findall(" ".join(self.hosts).replace(",qemu", " qemu"))

    @property
    def is_for_vms(self) -> bool:
        """Whether the arguments are hypervisor URIs rather than hosts."""
        return any(map(_is_libvirt_uri, self.typed_hosts))

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the host arguments and the options of `init` to the parser."""
        hosts = (
            "a host for a member, named as for ssh; of a running cluster, one is enough. "
            "Or a hypervisor for VMs: qemu:///system or qemu+ssh://USER@HOST/system"
        )
        parser.add_argument("hosts", nargs="*", metavar="[USER@]HOST[:PORT]|URI", help=hosts)
        stack = f"the name of the stack and of its cluster (default: {DEFAULT_STACK})"
        parser.add_argument("--stack", type=str.strip, metavar="NAME", help=stack)
        identity = (
            "the private key for SSH; the stack records only its path "
            "(default: the keys that ssh uses)"
        )
        parser.add_argument("--identity", "-i", type=str.strip, metavar="KEY", help=identity)
        sudo = (
            "a file with the password for sudo; the stack stores it as a secret "
            "(default: ask in a terminal, if sudo needs one)"
        )
        parser.add_argument("--sudo-password-file", metavar="FILE", help=sudo)
        release = f"the release of etcd, with SHA256SUMS next to it (default: {ETCD_VERSION})"
        parser.add_argument("--release", type=str.strip, metavar=SOURCE, help=release)
        store = "make regular backups in s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH or /PATH"
        parser.add_argument("--backup", type=str.strip, metavar="STORE", help=store)
        restic = f"the release of restic, for --backup (default: {RESTIC_VERSION})"
        parser.add_argument("--restic", type=str.strip, metavar=SOURCE, help=restic)
        network = "the network for etcd, if hosts have several addresses, or VMs are on a bridge"
        parser.add_argument("--network", type=parse_network, metavar="SUBNET", help=network)
        firewall = "let 'pulumi up' keep the rules for etcd in firewalld and ufw"
        parser.add_argument("--open-firewall", action="store_true", help=firewall)
        company = "let your company's CA sign: 'pulumi up' writes two requests into this folder"
        parser.add_argument("--company-folder", type=parse_folder, metavar="FOLDER", help=company)
        provider = (
            "encrypt the stack's secrets with a key in Vault or a KMS, such as hashivault://KEY "
            "(default: a passphrase, or the key of Pulumi Cloud)"
        )
        parser.add_argument(
            "--secrets-provider", type=parse_secrets_provider, metavar="URL", help=provider
        )
        more = "write nothing, and print the lines that add these hosts, or VMs, to a stack"
        parser.add_argument("--add", action="store_true", help=more)
        repair = "only repair the project's .venv, after this tool or Python was installed again"
        parser.add_argument("--repair", action="store_true", help=repair)
        yes = "ask nothing: trust the keys of hosts that are not in known_hosts"
        parser.add_argument("--yes", "-y", action="store_true", help=yes)
        parser.add_argument("--json", action="store_true", help="print JSON")
        _add_vm_arguments(parser)

    @property
    def conflict(self) -> str:
        """The reason why these options cannot be combined, or "" if they can."""
        if bool(self.typed_hosts) == self.repair:
            return "--repair needs no host" if self.repair else "name at least one host"
        if self.add and (self.release or self.backup or self.restic):
            return "--add prints only members: omit --release, --backup and --restic"
        if self.add and self.open_firewall:
            return "--add prints only members: set `open_firewall: true` in the stack instead"
        if self.add and self.company_folder:
            return "--add prints only members: omit --company-folder"
        if self.add and self.secrets_provider:
            return "--add prints only members: omit --secrets-provider"
        if self.restic and not self.backup:
            return "--restic needs --backup"
        return self._conflict_of_kinds

    @property
    def _conflict_of_kinds(self) -> str:
        if not self.is_for_vms:
            given = [f"--{name.replace('_', '-')}" for name in VM_OPTIONS if getattr(self, name)]
            return f"{given[0]} is for VMs: name a URI such as qemu:///system" if given else ""
        if not all(map(_is_libvirt_uri, self.typed_hosts)):
            return "name either hosts or hypervisors; --add adds the others later"
        if self.sudo_password_file:
            return "VMs need no password for sudo: omit --sudo-password-file"
        if self.add and (self.members or self.image):
            return "--add prints one VM for each hypervisor: omit --members and --image"
        return ""


def _is_libvirt_uri(typed: str) -> bool:
    return bool(re.match(r"qemu(\+\w+)?:/", typed, re.IGNORECASE))


def _add_vm_arguments(parser: ArgumentParser) -> None:
    group = parser.add_argument_group("for VMs")
    sizes = range(1, MOST_MEMBERS + 1, 2)
    members = "the number of VMs (default: 3)"
    group.add_argument("--members", type=int, choices=sizes, metavar="N", help=members)
    image = "a qcow2 image with cloud-init (default: the cloud image of Debian 12)"
    group.add_argument("--image", type=str.strip, metavar="FILE|URL", help=image)
    pool = "the storage pool (default: default, or the only one)"
    group.add_argument("--pool", type=str.strip, metavar="NAME", help=pool)
    network = "a network of libvirt, or a bridge (default: default, or the only one that fits)"
    group.add_argument("--vm-network", type=str.strip, metavar="NAME", help=network)
    free = "a free address for each VM (default: from the DHCP of libvirt)"
    group.add_argument("--addresses", type=parse_addresses, default=(), metavar="A,B,C", help=free)
    gateway = "the gateway of the VMs (default: from libvirt)"
    group.add_argument("--gateway", type=parse_one_address, metavar="ADDRESS", help=gateway)
    dns = "the name servers of the VMs (default: from libvirt)"
    group.add_argument("--nameservers", type=parse_addresses, default=(), metavar="A,B", help=dns)


def parse_folder(text: str) -> str:
    """Return a directory argument, which need not exist. Reject an empty text or a file."""
    folder = text.strip()
    if not folder or os.path.isfile(folder):
        raise ArgumentTypeError(f"'{text}' is not a folder; name a new one, such as company-ca")
    return folder


def parse_secrets_provider(text: str) -> str:
    """Return a secrets provider as Pulumi spells it, or raise ArgumentTypeError."""
    scheme, separator, key = text.strip().partition("://")
    provider = f"{scheme.lower()}{separator}{key}"
    if provider in ("default", "passphrase") or (scheme.lower() in KEY_SERVICES and key):
        return provider
    urls = ", ".join(f"{service}://KEY" for service in KEY_SERVICES)
    raise ArgumentTypeError(f"write passphrase, or one of {urls}")


def parse_one_address(text: str) -> Address:
    """Parse an IP address argument, or raise ArgumentTypeError."""
    try:
        return parse_address(text.strip())
    except Malformed as error:
        raise ArgumentTypeError(f"'{text}' {error.problem}; {error.fix}") from None


def parse_addresses(text: str) -> tuple[Address, ...]:
    """Parse IP addresses separated by commas, semicolons or spaces."""
    return tuple(map(parse_one_address, re.findall(r"[^\s,;]+", text)))


def parse_network(text: str) -> Subnet:
    """Parse a subnet argument, or raise ArgumentTypeError."""
    try:
        return ip_network(text.strip(), strict=False)
    except ValueError:
        raise ArgumentTypeError(f"'{text}' is not a subnet such as 192.0.2.0/24") from None
