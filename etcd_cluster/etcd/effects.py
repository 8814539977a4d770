"""Annotations that describe how editing a configuration key affects a running cluster."""

from dataclasses import dataclass
from enum import Enum


class Effect(Enum):
    """The most disruptive effect that editing a configuration key has on a running cluster.

    A mapping declares it if all its keys share it.
    """

    RUNS = "tool only"
    LIVE = "no restart"
    RESTART = "restart"
    NEW_VM = "new VM"
    REBUILD = "rebuild"
    FIXED = "fixed"


@dataclass(frozen=True)
class Caution:
    """A warning that the preview prints when the annotated key is edited."""

    message: str
    to: str = ""  # warn only if this is the new value
    if_lower: bool = False  # warn only if the number or size decreases


@dataclass(frozen=True)
class RefusedIf:
    """The condition under which a preview refuses an edit of the key."""

    condition: str
