"""A destroy that is refused or interrupted can be finished or undone."""

from collections.abc import Callable

import pytest

from tests.helpers.bounds import KILL_STEP
from tests.walk.administrator import lead_out
from tests.walk.commands import KILLED, STATUS, UP, command
from tests.walk.etcd import settle
from tests.walk.histories import assert_leads_out, cluster, damage_data, delete_data, killed_when
from tests.walk.laws import DESTROY, writes_in
from tests.walk.world import Machine, World


def without_memberships(fault: Callable[[World], None], size: int) -> World:
    """Return a cluster with this fault, after a destroy that has deleted every record of the desired state."""
    world = cluster(size, backup=False)
    fault(world)
    settle(world)
    return killed_when(lambda now: not any(one.membership for one in now.stack.members.values()), world, DESTROY)


@pytest.mark.slow
def test_a_destroy_that_is_interrupted_anywhere_can_be_finished_and_keeps_the_data() -> None:
    whole = cluster()
    for changes in range(0, 99, KILL_STEP):
        world = whole.copy()
        if command(world, *DESTROY, killed_after=changes).code != KILLED:
            break
        assert_leads_out(world)
        lead_out(world, DESTROY)
        assert world.is_destroyed
        assert writes_in(whole) <= writes_in(world)
    assert changes > 15


def test_a_cluster_without_quorum_can_be_restored_after_an_interrupted_destroy() -> None:
    world = without_memberships(delete_data, 2)
    lead_out(world, STATUS)
    assert world.serving == ["m1", "m2"]


def test_a_damaged_member_can_be_rebuilt_after_an_interrupted_destroy() -> None:
    lead_out(without_memberships(damage_data, 3), UP)


def test_a_destroy_saves_the_password_of_the_backups_after_all_hosts_were_reinstalled() -> None:
    world = cluster()
    assert command(world, "backup").code == 0
    for name in world.configuration.names:
        world.machines[name] = Machine(key=world.machines[name].key)
    assert command(world, *DESTROY).code == 0
    assert world.store
    assert world.has_recovery_page


def test_status_reports_a_destroy_that_was_interrupted_right_after_its_final_backup() -> None:
    world = killed_when(lambda now: not now.stack.last_backup, cluster(), DESTROY)
    status = command(world, *STATUS)
    assert (status.code, status.fix[-1].note) == (4, "It takes no new final backup.")
    assert_leads_out(world)
