"""Whether a change disturbs clients more than bare restarts on the same machines. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass
from statistics import median

# An election takes at least `election_timeout`, 1 s. So half of it lets no election pass that bare
# restarts avoid, but it lets the pauses pass that a busy machine causes.
SECONDS = 0.5
# While leadership moves, etcd can drop the writes that are under way, in both ways. At these rates
# that is one write.
WRITES = 1


@dataclass(frozen=True)
class ChangeFigures:
    """The figures of one change."""

    what: str
    seconds: float
    gap: float  # longest time without an acknowledgement, for the client with all endpoints
    pinned_gap: float  # the same for clients with one endpoint, of members that stay
    acknowledged: int
    unknown: int
    failed: int  # writes of the client with all endpoints that ended with an error
    wait: float  # the longest time until the result of one of its writes


COMPARED = (
    ("gap", "seconds without a write", SECONDS),
    ("pinned_gap", "seconds without a write for a client with one endpoint", SECONDS),
    ("failed", "failed writes", WRITES),
)


def worse_figures(ours: Sequence[ChangeFigures], bare: Sequence[ChangeFigures]) -> list[str]:
    """A line for each figure whose median exceeds the worst bare run by more than the tolerance."""
    lines = []
    for figure, unit, tolerance in COMPARED:
        own = median(getattr(run, figure) for run in ours)
        limit = max(getattr(run, figure) for run in bare)
        if own > limit + tolerance:
            lines.append(
                f"{ours[0].what}: {own:g} {unit}, but at most {limit:g} with bare restarts"
            )
    return lines
