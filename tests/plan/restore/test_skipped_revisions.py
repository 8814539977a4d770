"""The revisions that etcd skips after a restore: no client may take new data for those that it has seen."""

import pytest

from etcd_cluster.plan.restore.planner import LEAST_BUMP, skipped_revisions


@pytest.mark.parametrize(
    ("known", "revision"),
    [(0, 90), (100, 90), (3 * LEAST_BUMP, 90), (3 * LEAST_BUMP, 3 * LEAST_BUMP)],
)
def test_the_restored_cluster_continues_after_every_known_revision(known: int, revision: int) -> None:
    assert revision + skipped_revisions(known, revision) >= known + LEAST_BUMP


def test_a_cluster_can_be_restored_a_million_times() -> None:
    """etcd stores a revision in 63 bits."""
    revision = 0
    for _ in range(10**6):
        revision += skipped_revisions(revision, revision)
    assert revision < 2**63
