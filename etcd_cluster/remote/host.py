"""A host: the machine that a member runs on, a VM or an existing host."""

from dataclasses import dataclass, field

import pulumi

FIRST_SECONDS = 11  # ten attempts, each 1.5 times as long as the one before
SECONDS_PER_DIAL = 5  # each later attempt


@dataclass(frozen=True, kw_only=True)
class JumpTarget:
    """A jump host. The login uses the private key of the host behind it."""

    address: pulumi.Input[str]
    user: str
    host_key: pulumi.Input[str]
    port: int = 22


@dataclass(frozen=True, kw_only=True)
class SshTarget:
    """The SSH access to a host, and its identity. Only components/hosts/ knows its kind."""

    name: str
    address: pulumi.Input[str]  # for SSH
    user: str
    host_key: pulumi.Input[str]  # in OpenSSH format; it is pinned, so no other key is accepted
    port: int = 22
    member_address: pulumi.Input[str] | None = None  # for etcd; None: the same
    private_key: pulumi.Input[str] | None = None  # None: the SSH agent provides the key
    jump: JumpTarget | None = None
    identity: pulumi.Input[str]  # changes when the machine was rebuilt
    data_identity: pulumi.Input[str]  # changes when the data directory starts empty
    data_device: str = ""  # the block device of the data directory, if it has its own
    patience: int = 60  # seconds until the host must answer
    resources: tuple[pulumi.Resource, ...] = field(default=())  # resources that must exist first
    before_write: tuple[pulumi.ResourceHook, ...] = ()  # each can refuse an upload or a script

    @property
    def dial_error_limit(self) -> int:
        """The number of failed attempts after which the host counts as unreachable."""
        return 10 + max(0, self.patience - FIRST_SECONDS) // SECONDS_PER_DIAL
