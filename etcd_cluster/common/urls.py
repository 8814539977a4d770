"""Hides the secrets that a URL can contain: its credentials, its query and its fragment."""

import re

HIDDEN = "[secret]"
URL_IN_TEXT = re.compile(r"""\b[A-Za-z][\w+]{0,15}://[^\s"<>]*[^\s"<>'`.,;:)]""")
# A URL whose scheme was forgotten: `me:password@mirror`, `token@mirror/file`, `mirror/file?token`.
WITHOUT_SCHEME = re.compile(
    r"(?!sftp:[^:@]*@)([^\s:/]+:.*@|[^\s/]+@[^\s:]*/|\w[^\s:]*(:\d+\S*)?[?#]\S)"
)


def hide_url_secrets(value: str) -> str:
    """Return the URL with its credentials, query and fragment each replaced by `[secret]`.

    Errors print invalid URLs, so a password can have any character. If it is not clear where a
    secret ends, more is hidden. An SSH user name without a password stays. So does the query of a
    libvirt URI: it has only options, and the commands that we print need them.
    """
    scheme, separator, rest = value.partition("://")
    if not separator and WITHOUT_SCHEME.match(value):
        scheme, rest = "", value
    login, _, place = rest.rpartition("@")
    if _is_secret_login(scheme, login):
        may_be_query = "?" in login or "#" in login
        rest = HIDDEN if may_be_query else f"{HIDDEN}@{place}"
    if not scheme.startswith("qemu"):
        rest = re.sub(r"(?s)(?<=[?#]).+", HIDDEN, rest)
    return scheme + separator + rest


def hide_secrets_in_text(text: str) -> str:
    """Return the text with the secrets in each of its URLs replaced by `[secret]`."""
    return URL_IN_TEXT.sub(lambda url: hide_url_secrets(url[0]), text) if "://" in text else text


def _is_secret_login(scheme: str, login: str) -> bool:
    """Return whether the part of a URL before the @ may be a secret.

    Except with SSH, a user name can be a token. The @ may also belong to the path.
    """
    if ":" in login:
        return True
    return bool(login) and "/" not in login and not scheme.endswith(("ssh", "sftp"))
