"""Parses the journal lines that inspect.sh selects. Pure."""

import json
import re
from collections.abc import Iterator, Sequence

from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.parse import shorten_journal_line
from etcd_cluster.state.causes import FATAL
from etcd_cluster.state.inspection import ProcessEnd, RecentPast

LINE = re.compile(r"(\d+\.\d+) \S+ [^:]+: (.*)")  # of `journalctl -o short-unix`
EXIT = re.compile(r"Main process exited, code=(\w+), status=(\d+)/(\w+)")
RESULT = re.compile(r"Failed with result '([\w-]+)'")
GO_DURATION = re.compile(r"(?:(\d+)h)?(?:(\d+)m)?([\d.]+)s")

Journal = Sequence[tuple[float, str]]


def parse_past(lines: Sequence[str], restarts: int) -> RecentPast:
    """Extract crashes, slow writes and elections from journal lines.

    `restarts` is the unit's NRestarts, which every explicit start resets.
    """
    matches = filter(None, map(LINE.fullmatch, lines))
    journal = [(float(match[1]), match[2]) for match in matches]
    ends = list(_ends(journal))[-restarts:] if restarts else []
    return RecentPast(
        ends=tuple(filter(None, ends)),
        slow_writes=tuple(_slow_writes(journal)),
        elections=tuple(_elections(journal)),
    )


def _ends(journal: Journal) -> Iterator[ProcessEnd | None]:
    """Yield how etcd exited before each automatic restart, or None if it failed to start."""
    end, was_ready = ProcessEnd(time=0), True  # the journal can begin after the start
    for time, text in journal:
        if text.startswith("Starting "):
            end, was_ready = ProcessEnd(time=0), False
        elif text.startswith("Started "):
            was_ready = True
        elif exited := EXIT.search(text):
            end = copy_with(end, status=exited[2] if exited[1] == "exited" else exited[3])
        elif result := RESULT.search(text):
            end = copy_with(end, result=result[1])
        elif FATAL.match(error := shorten_journal_line(text)):
            end = copy_with(end, error=error)
        elif "Scheduled restart job" in text:
            was_killed = end.result in {"signal", "oom-kill"}
            yield copy_with(end, time=time) if was_ready or was_killed else None


def _slow_writes(journal: Journal) -> Iterator[tuple[float, float]]:
    """Yield (time, seconds) for each WAL fsync that etcd logged as over 1 s (wal/wal.go)."""
    for time, text in journal:
        if '"msg":"slow fdatasync"' in text and (took := GO_DURATION.fullmatch(_took(text))):
            hours, minutes, seconds = (float(part or 0) for part in took.groups())
            yield time, 3600 * hours + 60 * minutes + seconds


def _took(text: str) -> str:
    try:
        return str(json.loads(text)["took"])
    except ValueError, KeyError:
        return ""


def _elections(journal: Journal) -> Iterator[float]:
    """Yield when this member won an election, except after a start or a leadership transfer."""
    is_expected = False
    for time, text in journal:
        if text.startswith("Starting ") or "received MsgTimeoutNow" in text:
            is_expected = True
        elif " became leader at term " in text and not is_expected:
            yield time
        elif " elected leader " in text:
            is_expected = False
