"""The file set that a member goes back to."""

from tests.walk.commands import UP, command
from tests.walk.histories import cluster, configure, killed_when


def test_after_a_killed_upgrade_a_member_goes_back_to_the_file_set_with_which_it_has_served() -> None:
    world = cluster(2)
    configure(world, version="3.7.3")
    world = killed_when(lambda later: {later.machines[one].current.release for one in ("m1", "m2")} == {"3.7.3"}, world)
    configure(world, settings="refused")
    assert "is healthy again" in command(world, *UP).message
    assert world.serving == ["m1", "m2"]
