"""Walks with all events and many changes of members. They find more than those of CI, and list their findings by law.

    python -m tests.walk.aimed FIRST_SEED COUNT [--vms]

With a COUNT of 1, a failure prints its history.
"""

import re
import sys
from argparse import ArgumentParser
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from tests.walk import events
from tests.walk.configuration import CLIENT_HOSTS, Hardware
from tests.walk.edges import simulated
from tests.walk.walk import Aim, walk

WEIGHTS: dict[events.Event, int] = {
    events.a_member_is_added: 10,
    events.a_member_is_removed: 16,
    events.a_member_is_rebuilt: 12,
    events.a_host_is_reinstalled_with_a_new_key: 8,
    events.a_host_is_reinstalled_with_its_key: 4,
    events.the_authorities_are_replaced: 1,
    events.the_state_is_lost: 0,
    events.a_wrong_host_key_is_written: 4,
    events.certificates_of_members_are_renewed: 4,
    events.data_are_deleted_while_etcd_runs: 3,
    events.the_end_of_an_adoption_is_killed_and_reverted: 2,
    events.a_revocation_is_killed_while_a_client_is_broken: 2,
}
REPAIRED = 0.05
NO_LAW = "no law, but an error"


def aimed_walk(seed: int, *, on_vms: bool = False) -> None:
    """Every third first run is killed near the bootstrap. Every fourth cluster begins with authentication."""
    weights = events.EVENTS | events.ADOPTION_EVENTS | events.ACCOUNT_EVENTS | events.CLIENT_EVENTS | WEIGHTS
    keys = {"clients": CLIENT_HOSTS, "authentication": True if seed % 4 == 0 else None}
    if on_vms:
        weights, keys = events.on_vms(weights), keys | {"vms": Hardware()}
    first_kill = Random(seed).randrange(6) if seed % 3 == 0 else None  # noqa: S311
    walk(seed, set(), weights, Aim(REPAIRED, first_kill), **keys)


def seeds_by_law(failures: Iterable[tuple[int, str]]) -> list[str]:
    """A line for each law that is broken."""
    seeds = defaultdict(list)
    for seed, text in failures:
        law = re.match(r"seed \d+: (law \d)", text)
        seeds[law[1] if law else NO_LAW].append(str(seed))
    return [f"{law}: {' '.join(seeds[law])}" for law in sorted(seeds)]


def main(argv: list[str]) -> int:
    parser = ArgumentParser(description="Runs aimed walks, and lists the failing seeds by law.")
    parser.add_argument("first_seed", type=int)
    parser.add_argument("count", type=int)
    parser.add_argument("--vms", action="store_true", help="the members are on VMs")
    options = parser.parse_args(argv)
    failures = []
    for seed in range(options.first_seed, options.first_seed + options.count):
        try:
            with TemporaryDirectory() as folder, simulated(Path(folder)):
                aimed_walk(seed, on_vms=options.vms)
        except AssertionError as error:
            failures.append((seed, str(error)))
            print(error if options.count == 1 else str(error).partition("\n")[0], flush=True)  # noqa: T201
    print(f"{len(failures)} of {options.count} walks fail", *seeds_by_law(failures), sep="\n")  # noqa: T201
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
