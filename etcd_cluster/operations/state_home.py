"""Locates the local directory for locks and notes, which other versions of this tool share."""

import os
from pathlib import Path


def state_home() -> Path:
    """Return $XDG_STATE_HOME/etcd-cluster (by default under ~/.local/state). It may not exist."""
    base = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local" / "state"
    return Path(base, "etcd-cluster")
