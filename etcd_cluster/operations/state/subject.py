"""Tracks which cluster the suggested commands in messages refer to."""

from collections.abc import Iterator
from contextlib import contextmanager

from etcd_cluster.operations.invocation import SUBJECT
from etcd_cluster.operations.state.desired import Desired


def cluster_to_name(desired: Desired, *, has_neighbours: bool) -> str:
    """Return the --cluster value for suggested commands, or "" if they need none."""
    return desired.cluster if desired.by_name or has_neighbours else ""


@contextmanager
def advice_for(desired: Desired, *, has_neighbours: bool) -> Iterator[None]:
    """Make all commands that are suggested within the context refer to this cluster."""
    previous = SUBJECT.set(cluster_to_name(desired, has_neighbours=has_neighbours))
    try:
        yield
    finally:
        SUBJECT.reset(previous)


def is_in_program(desired: Desired) -> bool:
    """Return whether the cluster is configured in Pulumi program code, not in the stack file."""
    return desired.by_name or desired.from_arguments
