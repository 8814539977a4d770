"""Names the causes of a failed SSH connection, for `UnreachableError.kind`."""

from enum import StrEnum, auto


class FailureKind(StrEnum):
    """A cause of a failed SSH connection that has its own advice or handling."""

    JUMP_HOST = auto()
    OTHER_HOST_KEY = auto()
    NO_KEY = auto()
    UNUSABLE_KEY = auto()  # another key of this machine may work
    REJECTED = auto()
    REJECTED_WITH_CAUSE = auto()  # such as an expired certificate
    UNRESOLVED = auto()
    NO_ROUTE = auto()
    NO_ANSWER = auto()
    PORT_CLOSED = auto()
    CLOSED_BY_HOST = auto()
