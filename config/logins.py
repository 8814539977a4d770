"""Schema for SSH access to existing hosts: private keys, sudo, jump hosts and proxy commands."""

import re
from ipaddress import ip_network
from typing import Annotated, Protocol

from pydantic import AfterValidator, Field, SecretStr

from etcd_cluster.common.config_model import Kind, Malformed, Strict, file_validator
from etcd_cluster.common.decoding import UNDECODABLE
from etcd_cluster.config.addresses import Address, parse_login_address
from etcd_cluster.config.types import (
    ADDRESS_KIND,
    SAVE_AS_UTF_8,
    Label,
    PrivateKey,
    Secret,
    SshHostKey,
    Text,
    pattern_check,
)

EXAMPLE_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9"
USER_HELP = "The SSH user: root, or a user that can use sudo."
KEY_HELP = "The name of a key in `ssh.private_keys`. If not set, `ssh.private_key` applies."
IDENTITY_HELP = "Like `ssh.identity_file`, which applies if this key is not set."
PROXY_HELP = "Like `ssh.proxy_command`, but only for this host."


def parse_jump_address(text: object) -> Address | str:
    """Parse an IP address or a host name, or raise Malformed."""
    if isinstance(text, str) and re.fullmatch(r"(\w[\w-]*\.)*[A-Za-z][\w-]*\.?", text, re.ASCII):
        return text
    try:
        return parse_login_address(text)
    except Malformed as error:
        fix = "write the IP address of the jump host in its network, or its host name"
        raise Malformed(error.problem, fix) from None


def parse_sudo_password(secret: SecretStr) -> SecretStr:
    """Return the password as a single line, or raise Malformed.

    sudo would treat an additional line as another attempt, and a shell would run it as a command.
    """
    text = secret.get_secret_value().rstrip("\r\n")
    if UNDECODABLE in text:
        raise Malformed("is not in UTF-8", SAVE_AS_UTF_8)
    if not re.fullmatch(r"[^\0\r\n]{1,255}", text):
        raise Malformed(
            "is empty, has several lines, or has more than 255 characters",
            "set only the password",
        )
    return SecretStr(text)


LoginAddress = Annotated[Address, file_validator(parse_login_address), ADDRESS_KIND]
JumpAddress = Annotated[
    Address | str,
    file_validator(parse_jump_address),
    Kind("IP address or host name", str, ip_network),
]
SudoPassword = Annotated[Secret, AfterValidator(parse_sudo_password)]
LoginUser = Annotated[  # users of a directory service can have their domain in their name
    str,
    pattern_check(
        r"[A-Za-z0-9_][A-Za-z0-9_.@\\+-]{0,254}",
        "is not a Linux user name",
        "write a Linux user name such as etcd-admin",
    ),
    Kind("user name"),
]
ProxyCommand = Annotated[
    Text,
    pattern_check(
        r"([^%\0]|%[hpr%])+",
        "has an unknown token",
        "write %h for the address, %p for the port, %r for the user, and %% for a percent sign",
    ),
    Kind("command"),
]


class JumpHop(Strict):
    """A host that SSH connections to other hosts go through."""

    address: JumpAddress = Field(
        description="The address of the jump host.", examples=["198.51.100.9"]
    )
    port: int = Field(default=22, ge=1, le=65535, description="The SSH port of the jump host.")
    user: LoginUser = Field(
        default="root", description="The SSH user. No command is run on the jump host."
    )
    host_key: SshHostKey = Field(
        description="The SSH host key of the jump host.", examples=[EXAMPLE_KEY]
    )
    key: Label | None = Field(default=None, description=KEY_HELP)
    identity_file: Text | None = Field(default=None, description=IDENTITY_HELP)
    proxy_command: ProxyCommand | None = Field(default=None, description=PROXY_HELP)


class Jump(JumpHop):
    """The last jump host before the target host."""

    via: tuple[JumpHop, ...] = Field(
        default=(),
        description="The jump hosts before this one, in `ProxyJump` order. Each takes the same "
        "keys as a jump host, except `via`.",
    )

    @property
    def hops(self) -> tuple[JumpHop, ...]:
        """All jump hosts in connection order, starting with the one nearest to this machine."""
        return (*self.via, self)


class RoutedHost(Protocol):
    """A host that can have a jump host or proxy command: an SSH member or a client host."""

    @property
    def jump(self) -> Jump | None:
        """The jump host that is configured for this host itself."""

    @property
    def proxy_command(self) -> str | None:
        """The proxy command that is configured for this host itself."""


class Ssh(Strict):
    """The SSH settings for members of kind ssh and for client hosts."""

    private_key: PrivateKey | None = Field(
        default=None,
        description="A private key that everybody who uses the stack shares, so not a personal "
        "one. In OpenSSH format, without a passphrase. Set it as a secret: "
        "`pulumi config set --secret --path 'etcd-cluster:ssh.private_key' < KEYFILE`. "
        "If not set, each operator uses [their own keys](logins.md#ssh-keys).",
    )
    private_keys: Annotated[dict[Label, PrivateKey], Kind("mapping")] = Field(
        default={},
        description="Additional private keys by name, stored as secrets. A host or a jump host "
        "selects one with `key`.",
    )
    identity_file: Text | None = Field(
        default=None,
        description="The path of an SSH key or certificate that is offered first, if the machine "
        "that runs the command has it ([logins.md](logins.md#ssh-keys)).",
        examples=["~/.ssh/id_ed25519-cert.pub"],
    )
    agent: Text | None = Field(
        default=None,
        description="The socket of the SSH agent. If not set, or if the socket does not exist on "
        "the machine that runs the command, `SSH_AUTH_SOCK` applies.",
        examples=["~/.ssh/agent.sock"],
    )
    sudo_password: SudoPassword | None = Field(
        default=None,
        description="The password for sudo, used if sudo asks for one. Set it as a secret: "
        "`pulumi config set --secret --path 'etcd-cluster:ssh.sudo_password'`.",
    )
    sudo_passwords: Annotated[dict[str, SudoPassword], Kind("mapping")] = Field(
        default={},
        description="The sudo passwords of individual hosts, stored as secrets, by the name of "
        "the member or client host.",
    )
    proxy_command: ProxyCommand | None = Field(
        default=None,
        description="A local command that connects to sshd, like OpenSSH's `ProxyCommand`. `%h` "
        "is the address, `%p` the port, and `%r` the user. It applies to all existing hosts "
        "without their own `jump` or `proxy_command`.",
        examples=["nc -X connect -x proxy.example.org:3128 %h %p"],
    )
    jump: Jump | None = Field(
        default=None,
        description="The jump host for all members of kind ssh and all client hosts. The jump "
        "host for VMs is set in `hypervisors`.",
    )

    def route_of(self, host: RoutedHost) -> RoutedHost:
        """Return `host` if it sets a jump host or proxy command, or else these `ssh` defaults."""
        return host if host.jump or host.proxy_command else self

    def key_of(self, name: str | None) -> SecretStr | None:
        """Return the named private key, or the default one without a name. None if it is unset."""
        return self.private_keys.get(name) if name else self.private_key

    def password_of(self, host: str, user: str) -> SecretStr | None:
        """Return the host's sudo password, or None if there is none or `user` is root."""
        return None if user == "root" else self.sudo_passwords.get(host, self.sudo_password)
