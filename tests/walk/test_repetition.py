"""A run does not repeat a step that was undone."""

import pytest

from etcd_cluster.plan.members import join
from tests.walk.commands import UP, command
from tests.walk.histories import add_m4, cluster


def test_a_learner_that_the_run_has_removed_again_is_not_added_twice(monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    add_m4(world)
    monkeypatch.setattr(join, "has_lost_data", lambda _, host, __: host.name == "m4")
    failed = command(world, *UP)
    assert (failed.code, failed.progress.count("  add m4 as a learner")) == (1, 1)
    assert "The steps after it were: remove m4 (its data is missing)." in failed.message
    assert "3 of 3 members healthy" in failed.message
