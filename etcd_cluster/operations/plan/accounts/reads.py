"""Decides when a run must read etcd's users again. Pure.

Each question about a user or a role is an entry in etcd's log. So the number of reads must not grow
with the number of steps.
"""

from itertools import takewhile

from etcd_cluster.operations.plan.accounts.steps import ChangeUser
from etcd_cluster.operations.plan.client_hosts.steps import ClientStep
from etcd_cluster.operations.plan.steps import (
    MoveLeader,
    Plan,
    RecordMembers,
    Refusal,
    Roll,
    UpdateFirewall,
)

# They change no user, and a user that has changed since the last read does not make them wrong.
Unrelated = ClientStep | MoveLeader | RecordMembers | Roll | UpdateFirewall


def begins_unrelated(planned: Plan | Refusal) -> bool:
    """Whether the users of an earlier read are enough before the first step, and after it."""
    return not isinstance(planned, Refusal) and bool(planned) and isinstance(planned[0], Unrelated)


def next_steps(planned: Plan) -> Plan:
    """The first step. If it changes a user, also those of its kind that follow it."""
    first = planned[0]
    if not isinstance(first, ChangeUser):
        return (first,)
    return tuple(takewhile(lambda step: type(step) is type(first), planned))
