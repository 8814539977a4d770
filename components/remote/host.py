"""SSH connection details for a member's host, which is either a VM or an existing machine."""

from dataclasses import dataclass, field

import pulumi

FIRST_SECONDS = 11  # ten attempts, each 1.5 times as long as the one before
SECONDS_PER_DIAL = 5  # each later attempt


@dataclass(frozen=True, kw_only=True)
class SshLogin:
    """The SSH connection details of a host or a jump host.

    Operations receive it as an `SshAccess`. Its fields are recorded in existing stacks, following
    the rules in components/bridge/operation_input.py.
    """

    address: pulumi.Input[str]  # for SSH
    port: int = 22
    user: str
    host_key: pulumi.Input[str]  # in OpenSSH format; it is pinned, so no other key is accepted
    private_key: pulumi.Input[str] | None  # None (also recorded): use the operator's own keys
    jump: SshLogin | None = None
    key_name: str | None = None
    identity_file: str | None = None
    agent: str | None = None
    proxy_command: str | None = None
    has_own_proxy: bool | None = None
    sudo_password: pulumi.Input[str] | None = None
    password_name: str | None = None

    @property
    def needs_relay(self) -> bool:
        """Whether the connection uses options that pulumi-command lacks, so it needs a relay.

        That includes the operator's key files: pulumi-command would record them in the state.
        """
        if self.jump and (self.jump.jump or self.jump.needs_relay):
            return True
        unknown = (self.identity_file, self.agent, self.proxy_command, self.sudo_password)
        return self.private_key is None or any(value is not None for value in unknown)


@dataclass(frozen=True, kw_only=True)
class SshTarget(SshLogin):
    """A host's SSH connection and identity. Only components/hosts/ knows whether it is a VM."""

    name: str
    member_address: pulumi.Input[str] | None = None  # for etcd; None means `address`
    identity: pulumi.Input[str]  # changes when the machine was rebuilt
    data_identity: pulumi.Input[str]  # changes when the data directory starts empty
    data_device: str = ""  # the block device of the data directory, if it has its own
    patience: int = 60  # seconds until the host must answer
    resources: tuple[pulumi.Resource, ...] = field(default=())  # resources that must exist first
    before_write: tuple[pulumi.ResourceHook, ...] = ()  # each can refuse an upload or a script
    boot_hooks: pulumi.ResourceHookBinding | None = None  # for the first command that logs in

    @property
    def dial_error_limit(self) -> int:
        """The number of failed attempts after which the host counts as unreachable."""
        return 10 + max(0, self.patience - FIRST_SECONDS) // SECONDS_PER_DIAL
