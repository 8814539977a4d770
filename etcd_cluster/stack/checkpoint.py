"""Retries reading a stack's checkpoint while a run is writing it.

A local backend without `metadata=skip` truncates the stack's `.attrs` file before each write
(`setAttrs` in gocloud.dev/blob/fileblob). Readers take no lock, even within the same run.
"""

import re
import time
from collections.abc import Callable

# The file was empty, or was truncated while Pulumi read it.
BEING_WRITTEN = "failed to load checkpoint: (blob .*: unexpected )?EOF"
PAUSES = (0.05, 0.2, 1.0)  # seconds. If the error persists, a killed run left the file empty


def read_between_writes[Result](
    read: Callable[[], Result], error_of: Callable[[Result], str]
) -> Result:
    """Return the result of `read`, retrying if `error_of` shows that Pulumi is saving state."""
    for pause in PAUSES:
        result = read()
        if not re.search(BEING_WRITTEN, error_of(result)):
            return result
        time.sleep(pause)
    return read()
