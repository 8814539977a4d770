"""Replaces what a bug report must not contain: names, addresses, SSH keys, and keys of etcd. Pure."""

import re
from collections.abc import Iterable
from ipaddress import ip_address

MAC = r"\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b"
IPV4 = r"(?<![\d.])(?:\d{1,3}\.){3}\d{1,3}(?![\d.]*\d)"
IPV6 = r"(?<![\w:.])[0-9a-f]*:[0-9a-f:]*:[0-9a-f:.]*(?![\w:])"
PATTERNS = (  # what it is, and the text before it, the value, and the text after it
    (
        "secret",
        re.compile(
            r"()(-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----)()",
            re.DOTALL,
        ),
    ),
    ("etcd-key", re.compile(r'((?:\bkey|\brange_end) ?[:=] ?\\*")((?:[^"\\]|\\+[^"\\])*)(\\*")')),
    ("ssh-key", re.compile(r"(\b(?:ssh|ecdsa)-[\w-]+ )(AAAA[\w+/=]+)()")),
    (
        "secret",
        re.compile(r"(://[^\s\"\\?]+\?)([^\s\"\\]+)()"),
    ),  # the query of a URL can have a token
    ("user", re.compile(r"(://)([^/\s\"@]+)(@)")),  # and a password, after a colon
    (
        "host",
        re.compile(
            r"(://(?:[\w.-]+@)?)([a-z0-9-]+(?:\.[a-z0-9-]+)*\.[a-z][a-z0-9-]*)()", re.IGNORECASE
        ),
    ),
    ("user", re.compile(r"(\bsftp:)([\w.-]+)(@)")),  # a store for backups
    ("host", re.compile(r"(\bsftp:[\w.-]+@)([\w.-]+)(:)")),
    (
        "host",
        re.compile(r"(^\d{4}-\d\d-\d\dT\S+ )(\S+)( \w+\[\d+\]:)", re.MULTILINE),
    ),  # of a line of the journal
    ("user", re.compile(r"(/home/)([\w.-]+)()")),
    ("mac", re.compile(rf"()({MAC})()", re.IGNORECASE)),
    ("address", re.compile(rf"()({IPV4}|{IPV6})()", re.IGNORECASE)),
)


def anonymize_text(text: str, names: Iterable[str]) -> str:
    """The text with a stand-in for each of these names, and for everything in PATTERNS: everywhere the same one."""
    standins: dict[str, str] = {}

    def standin(kind: str, value: str) -> str:
        if value not in standins:
            standins[value] = (
                f"{kind}-{1 + sum(one.startswith(f'{kind}-') for one in standins.values())}"
            )
        return standins[value]

    def replaced(kind: str, found: re.Match[str]) -> str:
        value = found[2]
        if kind == "address" and not _is_address(value):
            return found[0]
        return f"{found[1]}{standin(kind, value)}{found[3]}"

    # Longer names first: another one may be a part of them.
    known = sorted({name for name in names if name}, key=lambda name: (-len(name), name))
    order = {name: standin("name", name) for name in sorted(known)}
    for kind, pattern in PATTERNS:
        text = pattern.sub(lambda found, kind=kind: replaced(kind, found), text)  # type: ignore[misc]
    if not known:
        return text
    whole = re.compile(rf"(?<![A-Za-z0-9])(?:{'|'.join(map(re.escape, known))})(?![A-Za-z0-9])")
    return whole.sub(lambda found: order[found[0]], text)


def _is_address(value: str) -> bool:
    try:
        return not ip_address(value).is_loopback
    except ValueError:
        return False
