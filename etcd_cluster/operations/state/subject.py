"""Says which cluster the advice of a command, or of one task of a Pulumi program, is for."""

from collections.abc import Iterator
from contextlib import contextmanager

from etcd_cluster.operations.invocation import SUBJECT
from etcd_cluster.operations.state.desired import Desired


def cluster_to_name(desired: Desired, *, has_neighbours: bool) -> str:
    """The value of --cluster in advice; empty if the stack shows which cluster is meant."""
    return desired.cluster if desired.by_name or has_neighbours else ""


@contextmanager
def advice_for(desired: Desired, *, has_neighbours: bool) -> Iterator[None]:
    """All command lines that are worded in this context are for this cluster."""
    previous = SUBJECT.set(cluster_to_name(desired, has_neighbours=has_neighbours))
    try:
        yield
    finally:
        SUBJECT.reset(previous)


def is_in_program(desired: Desired) -> bool:
    """Whether the keys of the cluster are arguments, which only `pulumi up` can read."""
    return desired.by_name or desired.from_arguments
