"""Removes names, addresses, SSH keys and private keys from a bug report. Pure."""

import re
from collections import Counter
from collections.abc import Iterable
from functools import partial
from ipaddress import ip_address

from etcd_cluster.common.urls import hide_url_secrets

URL = re.compile(r'\w{0,8}://[^\s"\\]+')
MAC = r"\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b"
IPV4 = r"(?<![\d.])(?:\d{1,3}\.){3}\d{1,3}(?![\d.]*\d)"
IPV6 = r"(?<![\w:.])[0-9a-f]*:[0-9a-f:]*:[0-9a-f:.]*(?![\w:])"
PRIVATE_KEY = r"-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----"
DOMAIN = r"[a-z0-9-]+(?:\.[a-z0-9-]+)*\.[a-z][a-z0-9-]*"
# Pairs of (kind, pattern). The groups are the text before the value, the value, and the text after.
PATTERNS = (
    ("secret", re.compile(rf"()({PRIVATE_KEY})()", re.DOTALL)),
    ("ssh-key", re.compile(r"(\b(?:ssh|ecdsa)-[\w-]+ )(AAAA[\w+/=]+)()")),
    ("user", re.compile(r"(://)([^/\s\"@]+)(@)")),
    ("host", re.compile(rf"(://(?:[\w.-]+@)?)({DOMAIN})()", re.IGNORECASE)),
    ("text", re.compile(r"((?:proxy\s+command|SSH\s+login)\s[^(]*\(output:\s)(.*)(\))")),
    # The run that has locked a host: its user, machine and stack.
    ("text", re.compile(r"(' of )(.+?, stack \S*)(, process \d)")),
    # A backup store.
    ("user", re.compile(r"(\bsftp:)([\w.-]+)(@)")),
    ("host", re.compile(r"(\bsftp:[\w.-]+@)([\w.-]+)(:)")),
    # The start of a journal line.
    ("host", re.compile(r"(^\d{4}-\d\d-\d\dT\S+ )(\S+)( \w+\[\d+\]:)", re.MULTILINE)),
    ("user", re.compile(r"(/home/)([\w.-]+)()")),
    ("mac", re.compile(rf"()({MAC})()", re.IGNORECASE)),
    ("address", re.compile(rf"()({IPV4}|{IPV6})()", re.IGNORECASE)),
)


class Placeholders(dict[str, str]):
    """The placeholder of each private value, such as host-2."""

    def __init__(self) -> None:
        super().__init__()
        self._counts: Counter[str] = Counter()

    def add(self, kind: str, value: str) -> None:
        """Assign `value` a numbered placeholder such as host-2, unless it already has one."""
        if value not in self:
            self._counts[kind] += 1
            self[value] = f"{kind}-{self._counts[kind]}"


def anonymize_text(
    text: str, names: Iterable[str], texts: Iterable[str] = (), known: Placeholders | None = None
) -> str:
    """Return `text` with placeholders for `names`, `texts` and every match of PATTERNS.

    A value gets the same placeholder everywhere, also in other calls that share `known`.
    """
    standins = Placeholders() if known is None else known

    def replace_value(kind: str, match: re.Match[str]) -> str:
        before, value, after = match.groups()
        if kind == "address" and not _is_address(value):
            return match[0]
        standins.add(kind, value)
        return f"{before}{standins[value]}{after}"

    names = sorted(set(names) - {""})
    for name in names:
        standins.add("name", name)
    # Replace texts first, as a pattern might match only part of one. "/" alone is not private.
    private = {one for one in texts if any(map(str.isalnum, one))} - set(names)
    if private:
        text = _texts_pattern(private).sub(partial(replace_value, "text"), text)
    text = URL.sub(lambda match: hide_url_secrets(match[0]), text)
    for kind, pattern in PATTERNS:
        text = pattern.sub(partial(replace_value, kind), text)
    if not names:
        return text
    return _names_pattern(names).sub(lambda match: standins[match[0]], text)


def _texts_pattern(texts: Iterable[str]) -> re.Pattern[str]:
    """Return a regex that matches any of `texts` at the start of a word.

    An alphanumeric text must be the whole word. For any other text, the match extends to the next
    whitespace, quote or delimiter.
    """
    choices = [
        re.escape(text) + ("(?![A-Za-z0-9])" if text.isalnum() else r"""[^\s"'\\,;)]*""")
        for text in sorted(texts, key=len, reverse=True)
    ]
    return re.compile(rf"()(?<![A-Za-z0-9])({'|'.join(choices)})()")


def _names_pattern(names: Iterable[str]) -> re.Pattern[str]:
    longest_first = sorted(names, key=len, reverse=True)  # a name may be a part of a longer one
    any_name = "|".join(map(re.escape, longest_first))
    return re.compile(rf"(?<![A-Za-z0-9])(?:{any_name})(?![A-Za-z0-9])")


def _is_address(value: str) -> bool:
    try:
        return not ip_address(value).is_loopback
    except ValueError:
        return False
