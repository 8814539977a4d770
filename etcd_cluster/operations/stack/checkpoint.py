"""Waits for a checkpoint that a run is writing.

A local backend without `metadata=skip` empties the file `.attrs` of a stack before each write
(`setAttrs` in gocloud.dev/blob/fileblob). Readers take no lock, not even those of the same run.
"""

import time
from collections.abc import Callable
from typing import TypeVar

BEING_WRITTEN = "failed to load checkpoint: EOF"
PAUSES = (0.05, 0.2, 1.0)  # seconds. If the error lasts, a killed run has left the empty file

Result = TypeVar("Result")


def read_between_writes(read: Callable[[], Result], error_of: Callable[[Result], str]) -> Result:
    """The result of `read`, which is repeated if it has met a write."""
    for pause in PAUSES:
        result = read()
        if BEING_WRITTEN not in error_of(result):
            return result
        time.sleep(pause)
    return read()
