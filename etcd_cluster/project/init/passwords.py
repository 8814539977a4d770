"""Reads and validates the sudo password that the user passes to `init`."""

from pathlib import Path

from pydantic import SecretStr

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.common.config_model import Malformed
from etcd_cluster.common.decoding import read_user_text
from etcd_cluster.config.logins import parse_sudo_password


def read_password(file: str | None) -> SecretStr | None:
    """Return the password in `file`, or None if no file is given."""
    if file is None:
        return None
    try:
        return valid_password(read_user_text(Path(file).expanduser()))
    except OSError as error:
        # Omit the file name: the user may have passed the password itself by mistake.
        raise InvalidInputError(
            f"the file of --sudo-password-file cannot be read: {error.strerror}."
        ) from None


def valid_password(text: str) -> SecretStr:
    """Return the password as a secret, or raise InvalidInputError if a stack cannot use it."""
    try:
        return parse_sudo_password(SecretStr(text))
    except Malformed as error:
        raise InvalidInputError(f"the password for sudo {error.problem}.") from None
