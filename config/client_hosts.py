"""Schema for client hosts, on which `pulumi up` installs and updates a client's files."""

from pathlib import PurePosixPath
from typing import Annotated

from pydantic import AfterValidator, Field

from etcd_cluster.common.config_model import Kind, Malformed, Strict, file_validator
from etcd_cluster.config.logins import (
    EXAMPLE_KEY,
    IDENTITY_HELP,
    KEY_HELP,
    PROXY_HELP,
    USER_HELP,
    Jump,
    LoginAddress,
    LoginUser,
    ProxyCommand,
)
from etcd_cluster.config.types import Label, SshHostKey, Text, pattern_check


def parse_client_directory(text: str) -> str:
    """Return the normalized absolute path, or raise Malformed."""
    path = PurePosixPath(f"/{text.lstrip('/')}")
    if not text.startswith("/") or not text.isprintable() or not path.name or ".." in path.parts:
        raise Malformed(
            "is not the absolute path of a directory",
            "write for example /etc/patroni/etcd, in one line and without '..'",
        )
    return str(path)


def _owner_text(value: object) -> str:
    if isinstance(value, bool) or not isinstance(value, str | int):
        raise Malformed("is not a Linux user", "write a name such as postgres, or a user ID")
    return str(value)


ClientDirectory = Annotated[str, AfterValidator(parse_client_directory), Kind("directory")]
Owner = Annotated[
    str,
    file_validator(_owner_text),
    pattern_check(
        "[A-Za-z_][A-Za-z0-9_.-]{0,31}|0|[1-9][0-9]{0,8}",
        "is not a Linux user",
        "write a name such as postgres, or a user ID, without a group",
    ),
    Kind("user name or ID"),
]
ShellCommand = Annotated[
    str,
    pattern_check(
        r"[^\0]+",
        "is empty, or contains a null character",
        "write a command for bash, or remove the key",
    ),
    Kind("command"),
]
ClientHostName = Annotated[
    str,
    pattern_check(
        "[A-Za-z0-9]([A-Za-z0-9.-]{0,61}[A-Za-z0-9])?",
        "is not a valid name for a host",
        "write at most 63 letters, digits, hyphens and dots",
    ),
]


class ClientHostConfig(Strict):
    """The SSH connection to a client host. It uses `ssh.private_key` or your own SSH keys."""

    address: LoginAddress | None = Field(
        default=None,
        description="The SSH address of the host. A host that is named after a member is that "
        "member's host, and needs no settings.",
        examples=["192.0.2.5"],
    )
    port: int = Field(default=22, ge=1, le=65535, description="The SSH port.")
    user: LoginUser = Field(default="root", description=USER_HELP)
    host_key: SshHostKey | None = Field(
        default=None,
        description="The SSH host key. Required with `address`.",
        examples=[EXAMPLE_KEY],
    )
    key: Label | None = Field(default=None, description=KEY_HELP)
    identity_file: Text | None = Field(default=None, description=IDENTITY_HELP)
    proxy_command: ProxyCommand | None = Field(default=None, description=PROXY_HELP)
    jump: Jump | None = Field(
        default=None,
        description="The jump host for this host. It takes the same keys as `ssh.jump`, which "
        "applies if this is not set.",
    )
