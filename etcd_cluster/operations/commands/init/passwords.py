"""The password for sudo, as the user gives it to `init`."""

from pathlib import Path

from pydantic import SecretStr

from etcd_cluster.config.logins import parse_sudo_password
from etcd_cluster.etcd.model import Malformed
from etcd_cluster.operations.errors import InvalidInputError


def read_password(file: str | None) -> SecretStr | None:
    """The password in this file, if one is named."""
    if file is None:
        return None
    try:
        return valid_password(Path(file).expanduser().read_text())
    except (OSError, UnicodeError) as error:
        # Without the name: it can be the password itself, by mistake.
        reason = error.strerror if isinstance(error, OSError) else "it is not text"
        raise InvalidInputError(
            f"the file of --sudo-password-file cannot be read: {reason}."
        ) from None


def valid_password(text: str) -> SecretStr:
    """InvalidInputError if a stack cannot have this password."""
    try:
        return parse_sudo_password(SecretStr(text))
    except Malformed as error:
        raise InvalidInputError(f"the password for sudo {error.problem}.") from None
