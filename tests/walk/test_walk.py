"""Seeded histories that cross all features. WALKS=1000 runs 1000 on hosts and 200 on VMs, SEED=17 repeats one."""

import pytest

from tests.helpers.bounds import walk_seeds
from tests.walk.kinds import ON_HOSTS, ON_VMS, walk_on_hosts, walk_on_vms
from tests.walk.walk import Solved

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def solved() -> Solved:
    """The walks of one process do not search the way out of a state twice."""
    return set()


@pytest.mark.parametrize("seed", walk_seeds(quick=len(ON_HOSTS), full=10 * len(ON_HOSTS)))
def test_no_command_breaks_a_law_on_hosts(seed: int, solved: Solved) -> None:
    walk_on_hosts(seed, solved)


@pytest.mark.parametrize("seed", walk_seeds(quick=len(ON_VMS), full=6 * len(ON_VMS), share=0.2))
def test_no_command_breaks_a_law_on_vms(seed: int, solved: Solved) -> None:
    walk_on_vms(seed, solved)
