"""Locates the local directory for locks and notes, which other versions of this tool share."""

import fcntl
import os
from pathlib import Path
from typing import IO


def state_home() -> Path:
    """Return $XDG_STATE_HOME/etcd-cluster (by default under ~/.local/state). It may not exist."""
    base = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local" / "state"
    return Path(base, "etcd-cluster")


def try_flock(file: IO[str] | int) -> bool:
    """Lock an open file exclusively without waiting, and return whether that succeeded."""
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True
