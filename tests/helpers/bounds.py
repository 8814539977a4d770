"""Sets how far searches, walks and random tests go: a part in `make test`, and all the way with BOUNDS=full."""

import math
import os

_CHOSEN = os.environ.get("BOUNDS") or "quick"
assert _CHOSEN in {"quick", "full"}, f"BOUNDS is {_CHOSEN!r}: set it to quick or full"


def bound[Bound](*, quick: Bound, full: Bound) -> Bound:
    """Return the value for the chosen bounds. Mark a test that uses it as `slow`: the scenarios run only those."""
    return full if _CHOSEN == "full" else quick


def walk_seeds(*, quick: int, full: int, share: float = 1) -> list[int]:
    """Return the seeds of a test's walks. WALKS=1000 runs this `share` of 1000, and SEED=17 repeats one."""
    if seed := os.environ.get("SEED"):
        return [int(seed)]
    walks = int(os.environ.get("WALKS") or 0)
    return list(range(math.ceil(walks * share) or bound(quick=quick, full=full)))


# The distance between the points at which a run is killed. It is odd: points before and after a change alternate.
KILL_STEP = bound(quick=7, full=1)
