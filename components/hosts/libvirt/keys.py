"""The SSH keys of VMs. sshd in FIPS mode has no ed25519, as a host key or for a login."""

from dataclasses import dataclass

import pulumi
import pulumi_tls as tls

from etcd_cluster.components.stack.memory import Memory
from etcd_cluster.components.stack.recorded_keys import KEY


@dataclass(frozen=True, kw_only=True)
class LoginKeys:
    """The keys that open a VM."""

    operator: tls.PrivateKey  # ed25519
    ecdsa: tls.PrivateKey | None  # None: the member is from an earlier release

    @property
    def used(self) -> tls.PrivateKey:
        """The key with which this program logs in."""
        return self.ecdsa or self.operator

    @property
    def authorized(self) -> list[pulumi.Output[str]]:
        """The public keys."""
        return [key.public_key_openssh for key in (self.operator, self.ecdsa) if key]


def is_from_earlier_release(member: str, memory: Memory) -> bool:
    """Whether this member has an ed25519 host key. It keeps its keys and its seed for good.

    Another seed replaces the VM. Even a new image cannot bring other host keys: the first member
    would join with the new keys of all VMs, while the other VMs still have their previous ones.
    """
    return memory.recorded(KEY, f"-{member}-host-key").outputs.get("algorithm") == "ED25519"


def create_ecdsa_key(name: str, opts: pulumi.ResourceOptions) -> tls.PrivateKey:
    """A key that sshd accepts in FIPS mode too."""
    return tls.PrivateKey(name, algorithm="ECDSA", ecdsa_curve="P256", opts=opts)
