"""The cloud-init documents of a VM: its user, SSH host key and network. Pure.

Everything else is installed over SSH, because cloud-init runs only once for an instance.
"""

import hashlib
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, auto
from functools import cache

import yaml

DIGITS = 8
DEVICE = "eth0"


@dataclass(frozen=True, kw_only=True)
class Login:
    """The user account of a VM and its authorized SSH keys."""

    user: str
    authorized_keys: Sequence[str]


@dataclass(frozen=True, kw_only=True)
class HostKey:
    """The SSH host key of a VM, in OpenSSH format."""

    private: str
    public: str
    kind: str  # as cloud-init names it: "ecdsa" or "ed25519"


class Naming(Enum):
    """How cloud-init names a VM's network interface. Changing it changes the instance ID."""

    # The entry is `eth0`. Without netplan, cloud-init before 22.2 takes that for the name of the
    # device, which it is in the images of Enterprise Linux 8.
    ENTRY = auto()
    # As in 0.4.0: cloud-init renames the interface to `eth0`. That fails if the initrd has given
    # the interface an address, and then the VM does not get its own (cloud-init#6887).
    RENAME = auto()
    NONE = auto()  # as before 0.4.0


@dataclass(frozen=True, kw_only=True)
class Interface:
    """The network interface of a VM, with a static address."""

    mac: str
    address: str  # with the prefix length: "10.0.0.11/24"
    gateway: str | None
    nameservers: tuple[str, ...]
    naming: Naming = Naming.ENTRY


def user_data(login: Login, host_key: HostKey) -> str:
    """Return the `#cloud-config` document. It contains a private key, so treat it as a secret."""
    document = {
        "users": [
            {
                "name": login.user,
                "ssh_authorized_keys": list(login.authorized_keys),
                "sudo": "ALL=(ALL) NOPASSWD:ALL",
                "shell": "/bin/bash",
                "lock_passwd": True,
            }
        ],
        "disable_root": True,
        "ssh_pwauth": False,
        "ssh_deletekeys": True,
        "ssh_keys": {
            f"{host_key.kind}_private": host_key.private,
            f"{host_key.kind}_public": host_key.public,
        },
    }
    return "#cloud-config\n" + yaml.safe_dump(document, sort_keys=True, width=1000)


def instance_id(name: str, user: str, interface: Interface) -> str:
    """Return an instance ID that changes with the user and network, which reruns cloud-init."""
    digest = hashlib.sha256(f"{user}\n{network_config(interface)}".encode()).hexdigest()
    return f"{name}-{digest[:DIGITS]}"


def meta_data(instance: str, hostname: str) -> str:
    """Return the NoCloud meta-data document."""
    return yaml.safe_dump({"instance-id": instance, "local-hostname": hostname}, sort_keys=True)


@cache  # each check of a VM needs it, and YAML is slow
def network_config(interface: Interface) -> str:
    """Return a version 2 network configuration with a static address, matched by MAC address."""
    ethernet: dict[str, object] = {
        "match": {"macaddress": interface.mac.lower()},
        "dhcp4": False,
        "dhcp6": False,
        "addresses": [interface.address],
    }
    if interface.naming is Naming.RENAME:
        ethernet["set-name"] = DEVICE
    if interface.gateway and ":" in interface.gateway:
        # cloud-init of Debian 12 writes a wrong route to ::/0.
        ethernet["gateway6"] = interface.gateway
    elif interface.gateway:
        ethernet["routes"] = [{"to": "0.0.0.0/0", "via": interface.gateway}]
    if interface.nameservers:
        ethernet["nameservers"] = {"addresses": list(interface.nameservers)}
    entry = DEVICE if interface.naming is Naming.ENTRY else "primary"
    return yaml.safe_dump({"version": 2, "ethernets": {entry: ethernet}}, sort_keys=True)
