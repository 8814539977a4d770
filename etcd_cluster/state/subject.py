"""Tracks which cluster the suggested commands in messages refer to."""

from collections.abc import Iterator
from contextlib import contextmanager

from etcd_cluster.common.invocation import SUBJECT, TYPED_COMMAND, Subject, quoted_pulumi
from etcd_cluster.state.desired import Desired


def cluster_to_name(desired: Desired, *, has_neighbours: bool) -> str:
    """Return the --cluster value for suggested commands, or "" if they need none."""
    return desired.cluster if desired.by_name or has_neighbours else ""


@contextmanager
def advice_for(subject: Subject) -> Iterator[None]:
    """Make the advice of a Pulumi program refer to this cluster, and to `pulumi up`."""
    previous_subject = SUBJECT.set(subject)
    previous_command = TYPED_COMMAND.set(lambda: quoted_pulumi("up"))
    try:
        yield
    finally:
        SUBJECT.reset(previous_subject)
        TYPED_COMMAND.reset(previous_command)


def is_in_program(desired: Desired) -> bool:
    """Return whether the cluster is configured in Pulumi program code, not in the stack file."""
    return desired.by_name or desired.from_arguments
