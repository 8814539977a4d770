"""The folder for locks and notes on the operator's machine. Other versions use it too."""

import os
from pathlib import Path


def state_home() -> Path:
    """The folder, which may not exist yet."""
    base = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local" / "state"
    return Path(base, "etcd-cluster")
