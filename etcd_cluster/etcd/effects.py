"""What an edit of a key does to a running cluster. Each key has this in its annotation."""

from dataclasses import dataclass
from enum import Enum


class Effect(Enum):
    """The most that an edit does. A mapping declares it if all its keys have the same one."""

    RUNS = "only runs"
    LIVE = "no restart"
    RESTART = "restart"
    NEW_VM = "new VM"
    REBUILD = "rebuild"
    FIXED = "fixed"


@dataclass(frozen=True)
class Caution:
    """A preview prints these words for an edit of the key."""

    words: str
    to: str = ""  # only for this new value
    if_lower: bool = False  # only for a smaller number or size


@dataclass(frozen=True)
class RefusedIf:
    """The condition under which a preview refuses an edit of the key."""

    words: str
