"""Reduces a member's journal to what is known to contain no etcd key, value or user name. Pure.

Names and addresses of hosts remain. anonymous.py replaces them.
"""

import json
import re
from contextlib import suppress

from etcd_cluster.workflows.report.configuration import LEFT_OUT

PREFIX = re.compile(r"\d{4}-\d\d-\d\dT\S+ \S+ [\w()-]+\[\d+\]: ")  # of `journalctl -o short-iso`
# The fields of etcd's log whose values are kept. Numbers and booleans are kept in any field.
FIELDS = re.compile(
    "level|ts|logger|caller|stacktrace|signal|type|stream-(reader-|writer-)?type|response type"
    "|took|time spent|(expected|forward)-duration|[a-z-]*(timeout|interval)"
    "|[a-z-]*(member|peer|cluster|leader)-id|[a-z-]*version|[a-z-]*-urls|address|remote(-addr)?"
    "|[a-z-]*size(-in-use)?"
)
TEXT_FIELDS = {"msg", "error"}  # some messages quote an etcd key or a user
# Text is kept up to the first quote, brace or slash that is not part of one of these forms.
HARMLESS_TEXT = re.compile(
    r"""(?:"?https?://[\w.:\[\]-]+"?|/opt/etcd[\w./-]*|"(?:\d+\.){3}\d+(?::\d+)?"|i/o|\w'\w"""
    r"""|'(?:exit-code|signal|timeout|oom-kill|core-dump)'|(?<=status=)\d+/"""
    r"""|[\w .,:;()\[\]=#%*+-])*""",
    re.ASCII,
)
# journald splits a long line, so a line with an unknown start can be the middle of a request.
KNOWN_START = re.compile(
    r"(debug|info|warn|error|fatal|panic|fatal error|etcd\.service|process): |-- |goroutine \d"
    r"|(Start(ing|ed)|Stopp(ing|ed)|Failed to start|Dependency failed for|If /opt/etcd\S* is) "
    r"|etcd does not start: "
)
SOURCE_LINE = re.compile(r"\s+[\w./@-]+\.go:\d+( \+0x[0-9a-f]+)?")  # in a stack trace of Go


def harmless_journal(journal: str) -> str:
    """Return the journal with LEFT_OUT in place of everything that is not known to be harmless."""
    lines = []
    for line in journal.splitlines():
        prefix = match[0] if (match := PREFIX.match(line)) else ""
        lines.append(prefix + _harmless_message(line.removeprefix(prefix)))
    return "\n".join(lines)


def _harmless_message(message: str) -> str:
    with suppress(ValueError, RecursionError):
        if message.startswith('{"level":'):
            fields = json.loads(message).items()
            shown = {name: _harmless_value(name, value) for name, value in fields}
            return json.dumps(shown, separators=(",", ":"), ensure_ascii=False)
    if not message or SOURCE_LINE.fullmatch(message):
        return message
    return _harmless_text(message) if KNOWN_START.match(message) else LEFT_OUT


def _harmless_value(name: str, value: object) -> object:
    if name in TEXT_FIELDS:
        return _harmless_text(str(value))
    return value if isinstance(value, int | float) or FIELDS.fullmatch(name) else LEFT_OUT


def _harmless_text(text: str) -> str:
    start = match[0] if (match := HARMLESS_TEXT.match(text)) else ""
    return text if start == text else f"{start}({LEFT_OUT})"
