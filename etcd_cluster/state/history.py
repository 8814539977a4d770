"""The history of a cluster: who has changed what. Pure.

Each host has a line for the start of a run, and one for its end. A killed run has only the first.
"""

import textwrap
from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Literal

from pydantic import AwareDatetime, ValidationError

from etcd_cluster.common.record import Record

MOST_RUNS = 200
MOST_ITEMS = 30  # in a list of one run
LONGEST_TEXT = 200
Result = Literal["not finished", "succeeded", "paused", "failed", "interrupted"]


class HistoryEntry(Record):
    """One command that has changed the cluster. It has no configured value, and no error text."""

    time: AwareDatetime  # of its start, by the operator's clock
    operator: str
    machine: str
    stack: str
    command: str
    edits: tuple[str, ...] = ()  # the configuration keys that differ from the last finished run
    override: str = ""  # the reason in `promotion.override`, if the run has needed it
    source: str = ""  # of a restore
    steps: tuple[str, ...] = ()  # those that are done. Until the run ends, those that it plans
    result: Result = "not finished"


def bounded(texts: Sequence[str]) -> tuple[str, ...]:
    """Return the first of these texts, each of a limited length, and how many were left out."""
    first = [
        textwrap.shorten(text, LONGEST_TEXT, placeholder=" ...") for text in texts[:MOST_ITEMS]
    ]
    more = len(texts) - len(first)
    return (*first, f"and {more} more") if more else tuple(first)


def merged_history(files: Iterable[str]) -> list[HistoryEntry]:
    """Return the latest runs in the files of these hosts, oldest first. Skip damaged lines."""
    runs: dict[object, HistoryEntry] = {}
    for line in {line for file in files for line in file.splitlines()}:
        with suppress(ValidationError):
            entry = HistoryEntry.model_validate_json(line)
            key = entry.time, entry.machine
            if key not in runs or entry.result != "not finished":
                runs[key] = entry
    return sorted(runs.values(), key=lambda entry: entry.time)[-MOST_RUNS:]
