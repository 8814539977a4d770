"""Hides the secrets that a URL can have. All that prints a configured URL uses this."""

import re

HIDDEN = "[secret]"


def hide_url_secrets(value: str) -> str:
    """The value without the login, the query and the fragment of its URL.

    Errors print URLs that are not valid, so a password can have any character. If it is not clear
    where a secret ends, more is hidden.
    """
    scheme, separator, rest = value.partition("://")
    login, _, place = rest.rpartition("@")
    if _is_secret_login(scheme, login):
        may_be_query = "?" in login or "#" in login
        rest = HIDDEN if may_be_query else f"{HIDDEN}@{place}"
    return scheme + separator + re.sub(r"(?s)(?<=[?#]).+", HIDDEN, rest)


def _is_secret_login(scheme: str, login: str) -> bool:
    """A token can stand in the place of a user, except with SSH. A path can have an @ too."""
    if ":" in login:
        return True
    return bool(login) and "/" not in login and not scheme.endswith(("ssh", "sftp"))
