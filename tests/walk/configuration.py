"""What the administrator of a walk has written. program/stack_file.py turns it into configuration keys."""

import base64
from functools import cache
from typing import NamedTuple

NAMES = ("m1", "m2", "m3", "m4", "m5")
CLIENT_HOSTS = ("cp1", "cp2", "db1")
DB_PREFIX = "/db/"  # the keys of the plain client
GIB = 1024**3
LIMITS = {"connect": 1, "observe": 1, "boot": 3, "bootstrap": 3, "step": 3, "whole": 10_000}  # simulated seconds
KEYS_PER_ADDRESS = 100  # a reinstalled host has the next key number. Another host has the next hundred


class Declared(NamedTuple):
    """One member of the configuration."""

    name: str
    key: int = 1  # the number of its SSH host key, which also determines its address
    rebuild: int = 0

    def __repr__(self) -> str:
        return f"{self.name}{f' rebuild {self.rebuild}' if self.rebuild else ''}"

    @property
    def address(self) -> str:
        return address(self.name, self.key)


class Hardware(NamedTuple):
    """The keys that all VMs share."""

    image: int = 1  # another one replaces the root volumes
    memory: int = 1  # another size replaces only the domains
    hypervisor: int = 1  # in the `uri`


class Configuration(NamedTuple):
    """What the administrator has written."""

    members: tuple[Declared, ...]
    version: str = "3.6.20"
    downgrade: str = ""
    settings: str = "plain"  # etcd does not start with "refused", and with "fragile" only on some hosts
    quota: int = 2  # GiB
    pause_after: int = 0
    generation: int = 1
    revoke: bool = False
    company: bool = False  # the company's CA signs new CAs
    backup: bool = True
    keep: int = 10  # `backup.keep.last`
    protect_data: bool = False
    before_destroy: str = "optional"
    on_leave: str = "keep_data"
    probe: bool = True
    skipped: tuple[str, ...] = ()  # `preflight.skip`
    adopt: str = ""
    replace: bool = False  # the certificates of an adopted cluster
    authentication: bool | None = None
    other_client: str = "read"  # what a client of the gateway may do; empty: there is none
    keeps_gateway: bool = False  # a second client uses it. Otherwise the removal of the first one restarts members
    kept_password: str | None = None  # of that client. By default, the stack generates one
    clients: tuple[str, ...] = ()  # their hosts. Those of API servers begin with "cp"
    leaf: int = 1  # another number renews the certificates of clients
    check: str = "check"  # of the plain client. Any other command fails
    password: str = ""  # with one, the plain client uses the gateway
    suffix: str = ""  # of the names of the clients that have hosts
    prefix: str = DB_PREFIX  # the only keys that the plain client may use with authentication
    networks: tuple[str, ...] = ()  # `client_networks`
    switch_to: str = ""
    update_kubeadm_config: bool = True
    domain: str = ""  # each member has the endpoint_name MEMBER.DOMAIN
    kept_domain: str = ""  # and this one in `names`
    renewals: int = 0  # of the certificates of members. Time causes them, so no edit takes one back
    vms: Hardware | None = None  # None: the members are on existing hosts
    existing: tuple[str, ...] = ()  # the members that are on existing hosts despite `vms`
    has_safe_defaults: bool = False  # otherwise a cluster has the defaults that 0.10.0 gave it
    in_program: bool = False  # the keys are arguments of a `Cluster` in the user's own program
    has_neighbour: bool = False  # the program has a second cluster

    @property
    def names(self) -> list[str]:
        return [member.name for member in self.members]

    @property
    def vm_names(self) -> list[str]:
        return [name for name in self.names if self.vms and name not in self.existing]

    @property
    def setup(self) -> str:
        """What the digest of the backups, timers and time servers stands for."""
        return f"backups-{self.keep}" if self.backup else "no-backups"

    @property
    def domains(self) -> list[str]:
        return sorted({self.domain, self.kept_domain} - {""})

    def member(self, name: str) -> Declared | None:
        return next((member for member in self.members if member.name == name), None)

    def with_member(self, member: Declared) -> Configuration:
        return self._replace(members=tuple(sorted([*self.without(member.name).members, member])))

    def without(self, *names: str) -> Configuration:
        members = tuple(member for member in self.members if member.name not in names)
        return self._replace(members=members, pause_after=min(self.pause_after, max(0, len(members) - 1) // 2))


def address(name: str, key: int = 1) -> str:
    """Return the address of the host with this key. Its last digit is that of the member."""
    return f"192.0.2.{key // KEYS_PER_ADDRESS * 10 + int(name[1:])}"


def member_at(host_address: str) -> str:
    return f"m{host_address[-1]}"


def client_address(host: str) -> str:
    return f"198.51.100.{(*CLIENT_HOSTS, 'db2').index(host) + 1}"


@cache
def host_key(name: str, number: int) -> str:
    blob = b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + f"{name}-{number}".encode().ljust(32)
    return f"ssh-ed25519 {base64.b64encode(blob).decode()}"


def key_number(name: str, key: str) -> int:
    return int(base64.b64decode(key.split()[1]).partition(f"{name}-".encode())[2])
