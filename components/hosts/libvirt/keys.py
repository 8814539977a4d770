"""The SSH keys of VMs. In FIPS mode, sshd accepts ed25519 neither for hosts nor for users."""

from dataclasses import dataclass

import pulumi
import pulumi_tls as tls

from etcd_cluster.components.stack.recorded_keys import KEY
from etcd_cluster.components.stack.recorded_state import RecordedState


@dataclass(frozen=True, kw_only=True)
class LoginKeys:
    """The SSH keys that are authorized on a VM."""

    operator: tls.PrivateKey  # ed25519
    ecdsa: tls.PrivateKey | None  # None: the member is from an earlier release

    @property
    def used(self) -> tls.PrivateKey:
        """The key with which this program logs in."""
        return self.ecdsa or self.operator

    @property
    def authorized(self) -> list[pulumi.Output[str]]:
        """The public SSH keys that may log in to the VM."""
        return [key.public_key_openssh for key in (self.operator, self.ecdsa) if key]


def is_from_earlier_release(member: str, state: RecordedState) -> bool:
    """Return whether the member's VM has an ed25519 SSH host key, as earlier releases created.

    Such a VM keeps its SSH keys and its cloud-init seed disk permanently, because changing the seed
    replaces the VM. The host keys cannot change even when a new image replaces all VMs: the first
    new VM would join using the new keys of all VMs, while the others still have their old ones.
    """
    return state.recorded(KEY, f"-{member}-host-key").outputs.get("algorithm") == "ED25519"
