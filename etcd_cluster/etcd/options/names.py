"""The names of etcd's options and feature gates in each minor version.

Internally, each one goes by its name in the newest minor version.
"""

from functools import cache
from pathlib import Path

from etcd_cluster.etcd.versions import MINORS

KEYS = Path(__file__).parent.parent / "config_keys"
GATES = "feature-gates"
EXPERIMENTAL = "experimental-"
# In 3.5, these options have different names, which follow the prefix "experimental-".
NAMES_IN_3_5 = {
    "CompactHashCheck": "compact-hash-check-enabled",
    "InitialCorruptCheck": "initial-corrupt-check",
    "LeaseCheckpoint": "enable-lease-checkpoint",
    "LeaseCheckpointPersist": "enable-lease-checkpoint-persist",
    "StopGRPCServiceOnDefrag": "stop-grpc-service-on-defrag",
    "TxnModeWriteWithSharedBuffer": "txn-mode-write-with-shared-buffer",
    "snapshot-catchup-entries": "snapshot-catch-up-entries",
}


@cache
def supported_keys(minor: str) -> frozenset[str]:
    """Return the etcd.yml keys of this minor version. Nested keys and gates are `outer.inner`."""
    return frozenset((KEYS / minor).read_text().split())


@cache
def gate_names() -> frozenset[str]:
    """Return the names of the feature gates of all supported minor versions."""
    parts = (key.partition(".") for minor in MINORS for key in supported_keys(minor))
    return frozenset(inner for outer, _, inner in parts if outer == GATES and inner)


def key_in(minor: str, name: str) -> str:
    """Return the etcd.yml key of an option or feature gate in this minor version, or "" if none."""
    candidates = (name, f"{GATES}.{name}", EXPERIMENTAL + NAMES_IN_3_5.get(name, name))
    return next((key for key in candidates if key in supported_keys(minor)), "")


def option_name(written: str) -> str:
    """Convert an etcd key, flag or environment variable to the option's name in the newest etcd."""
    name = written.strip().lower().replace("_", "-").lstrip("-")
    name = name.removeprefix("etcd-").removeprefix(EXPERIMENTAL)
    renamed = {former: newest for newest, former in NAMES_IN_3_5.items()}
    gates = {gate.lower(): gate for gate in gate_names()}
    return renamed.get(name) or gates.get(name, name)
