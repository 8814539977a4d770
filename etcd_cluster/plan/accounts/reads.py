"""Decides when a run must read etcd's users again. Pure.

Every query about a user or a role adds an entry to etcd's log, so the number of reads must not grow
with the number of steps.
"""

from itertools import takewhile

from etcd_cluster.plan.accounts.steps import ChangeUser
from etcd_cluster.plan.client_hosts.steps import ClientStep
from etcd_cluster.plan.steps import (
    MoveLeader,
    Plan,
    RecordMembers,
    Refusal,
    Restart,
    Roll,
    UpdateFirewall,
)

# These steps change no user, and remain correct if a user has changed since the last read.
Unrelated = ClientStep | MoveLeader | RecordMembers | Restart | Roll | UpdateFirewall


def begins_unrelated(planned: Plan | Refusal) -> bool:
    """Return whether the plan has a first step that neither changes nor needs etcd's users."""
    return not isinstance(planned, Refusal) and bool(planned) and isinstance(planned[0], Unrelated)


def next_steps(planned: Plan) -> Plan:
    """Return the first step of a nonempty plan, or all leading etcd user changes of one type."""
    first = planned[0]
    if not isinstance(first, ChangeUser):
        return (first,)
    return tuple(takewhile(lambda step: type(step) is type(first), planned))
