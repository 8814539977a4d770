"""Seeded histories with the real Pulumi program, on existing hosts. WALKS=100 runs more, SEED=17 repeats one."""

from collections.abc import Iterator

import pytest

from etcd_cluster.state.inventory import Inventory
from tests.helpers.bounds import walk_seeds
from tests.walk import events
from tests.walk.administrator import lead_out
from tests.walk.commands import UP, command
from tests.walk.etcd import settle
from tests.walk.laws import BrokenLawError
from tests.walk.program.runs import real_program
from tests.walk.program.state import ProgramStack
from tests.walk.stack import NAMES, Configuration, Declared
from tests.walk.walk import walk
from tests.walk.world import Machine, World

# These lead to an adoption, or to a second host for a member, which only the other walks have.
NOT_SIMULATED = (
    events.the_state_is_lost,
    events.a_disk_fails,
    events.hosts_without_login_are_replaced,
    events.members_move_to_other_hosts,
)
EVENTS = events.EVENTS | dict.fromkeys(NOT_SIMULATED, 0) | {events.an_edit_meets_a_refresh: 6}


@pytest.fixture(autouse=True)
def program(simulated_hosts: None) -> Iterator[None]:  # noqa: ARG001
    with real_program():
        yield


@pytest.mark.slow
@pytest.mark.parametrize("seed", walk_seeds(quick=2, full=20))
def test_no_command_breaks_a_law_and_the_advice_leads_out_of_every_state(seed: int) -> None:
    walk(seed, set(), EVENTS, stack=ProgramStack)


@pytest.mark.slow
def test_the_laws_notice_a_fault_in_the_program(monkeypatch: pytest.MonkeyPatch) -> None:
    """A reinstalled host gets its files again only because the program looks for them."""
    world = World(Configuration(tuple(map(Declared, NAMES[:3]))), ProgramStack())
    assert command(world, *UP).code == 0
    world.machines["m3"] = Machine()
    settle(world)
    lead_out(world.copy(), UP)
    monkeypatch.setattr(Inventory, "missing", lambda *_: ())
    with pytest.raises(BrokenLawError, match="law 4"):
        lead_out(world, UP)
