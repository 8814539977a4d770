"""The rights of a client in etcd, and its password."""

import re
from typing import Annotated, ClassVar

from pydantic import AfterValidator, Field, SecretStr

from etcd_cluster.config.types import pattern_check
from etcd_cluster.etcd.model import Kind, Malformed, Strict

LONGEST_PASSWORD = 72  # etcd hashes it with bcrypt


def parse_client_password(written: SecretStr) -> SecretStr:
    """The password without blanks around it; else Malformed. etcdctl reads only one word."""
    password = written.get_secret_value().strip()
    if not re.fullmatch(f"[!-~]{{1,{LONGEST_PASSWORD}}}", password):
        raise Malformed(
            "is not a password that etcd can use",
            f"write at most {LONGEST_PASSWORD} characters of ASCII, without blanks",
        )
    return SecretStr(password)


ClientPassword = Annotated[SecretStr, AfterValidator(parse_client_password), Kind("secret text")]
KeyPrefix = Annotated[
    str,
    pattern_check(
        r"[!-\[\]-~]+",
        "is not a prefix of keys",
        "write for example /calico/, in ASCII and without blanks and backslashes. "
        "For all keys, write `access: all`",
    ),
    pattern_check(
        r".*[^*]",
        "ends with *, which is no wildcard for etcd",
        "remove the *: a prefix opens all keys that begin with it",
    ),
    Kind("prefix"),
]


class ClientAccess(Strict):
    """What a client may do."""

    shorthand: ClassVar[str] = "all"

    all: bool = Field(
        default=False,
        description="All keys, and the administration of the cluster: etcd's role `root`. "
        "`access: all` means the same.",
    )
    read: tuple[KeyPrefix, ...] = Field(
        default=(),
        description="The client can read and watch the keys with these prefixes.",
        examples=[["/calico/"]],
    )
    write: tuple[KeyPrefix, ...] = Field(
        default=(),
        description="The client can read, watch, write and delete the keys with these prefixes.",
        examples=[["/service/"]],
    )

    @property
    def prefixes(self) -> list[str]:
        """The prefixes of both lists."""
        return sorted({*self.read, *self.write})
