"""`make soak`: walks seeded histories on container machines, until the time is over or a walk fails."""

import argparse
import secrets
import signal
import sys
import time
import traceback

from tests.engine.conftest import lab, start_lab
from tests.soak.events import VERSIONS
from tests.soak.findings import FindingError
from tests.soak.walk import Walk

SEEDS = range(10**7)  # the name of a set of machines has at most eight characters


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.soak", description=__doc__)
    parser.add_argument("--seed", type=int, help="only the walk with this seed")
    parser.add_argument("--minutes", type=float, default=30, help="after this time, no round of events begins")
    asked = parser.parse_args()
    if asked.seed is not None and asked.seed not in SEEDS:
        parser.error(f"the seed must be from 0 to {SEEDS[-1]}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    start_lab()
    lab("restic")
    for version in VERSIONS:
        lab("release", version)
    end = time.monotonic() + 60 * asked.minutes
    while passes(Walk(secrets.choice(SEEDS) if asked.seed is None else asked.seed), end):
        if asked.seed is not None or time.monotonic() > end:
            return 0
    return 1


def passes(walk: Walk, end: float) -> bool:
    try:
        walk.go(end)
    except Exception as error:
        problem = str(error) if isinstance(error, FindingError) else f"the walk itself failed\n{traceback.format_exc()}"
        history = "".join(f"  {line}\n" for line in walk.history)
        sys.stderr.write(
            f"\nThe history of seed {walk.seed}:\n{history}FAILED: {problem}\n"
            f"The output of all commands is in {walk.log}. To repeat the walk: make soak SEED={walk.seed}\n"
        )
        return False
    walk.say(f"passed, with {len(walk.events)} events")
    return True


if __name__ == "__main__":
    sys.exit(main())
