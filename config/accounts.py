"""Schema for a client's permissions in etcd and its password."""

import re
from typing import Annotated, ClassVar

from pydantic import AfterValidator, Field, SecretStr

from etcd_cluster.common.config_model import FreeText, Kind, Malformed, Strict
from etcd_cluster.config.types import Secret, pattern_check

LONGEST_PASSWORD = 72  # etcd hashes it with bcrypt


def parse_client_password(written: SecretStr) -> SecretStr:
    """Return the password without surrounding whitespace, or raise Malformed.

    It must not contain spaces, because etcdctl reads only one word.
    """
    password = written.get_secret_value().strip()
    if not re.fullmatch(f"[!-~]{{1,{LONGEST_PASSWORD}}}", password):
        raise Malformed(
            "is not a password that etcd can use",
            f"write at most {LONGEST_PASSWORD} ASCII characters, without spaces",
        )
    return SecretStr(password)


ClientPassword = Annotated[Secret, AfterValidator(parse_client_password)]
KeyPrefix = Annotated[
    str,
    pattern_check(
        r"[!-\[\]-~]+",
        "is not a valid prefix for etcd keys",
        "write for example /calico/, in ASCII and without spaces or backslashes. "
        "For all keys, write `access: all`",
    ),
    pattern_check(
        r".*[^*]",
        "ends with *, which etcd does not treat as a wildcard",
        "remove the *: a prefix covers all keys that start with it",
    ),
    Kind("prefix"),
    FreeText(),
]


class ClientAccess(Strict):
    """The permissions of a client."""

    shorthand: ClassVar[str] = "all"

    all: bool = Field(
        default=False,
        description="Access to all keys and to cluster administration (etcd's `root` role). "
        "`access: all` is a shorthand for this.",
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
        """The key prefixes of `read` and `write` together, sorted."""
        return sorted({*self.read, *self.write})
