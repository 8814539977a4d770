"""The walk types every command of the catalog, unless there is a reason not to."""

import pytest

from etcd_cluster.cli.shared.catalog import MODULES, load_command
from tests.walk.commands import command
from tests.walk.histories import cluster
from tests.walk.typed import NOT_TYPED, TYPED, example, switches


def test_only_commands_that_do_not_change_the_cluster_are_left_out() -> None:
    left_out = " ".join(NOT_TYPED.values()).split()
    assert sorted([*TYPED, *left_out]) == sorted(MODULES)
    assert not any(load_command(name).changes_cluster for name in left_out)


def test_a_line_is_made_from_the_help_of_its_command() -> None:
    assert example("reboot", "m2") == ("reboot", "m2", "--yes")
    assert {"--abort", "--again", "--json"} < {*switches("restore")}


@pytest.mark.slow
def test_the_example_of_every_command_runs_on_simulated_hosts() -> None:
    """A random walk may not reach a new command, whose scripts the simulation lacks."""
    world = cluster()
    command(world, "backup")
    invalid = [name for name in TYPED if command(world.copy(), *example(name, "m2")).code == 2]
    assert invalid == ["pre-destroy"], "only Pulumi has its input"
