"""The kinds of random walks. A seed determines the kind, the first configuration and all events."""

from tests.walk import events
from tests.walk.configuration import CLIENT_HOSTS, Hardware
from tests.walk.pulumi_events import HYPERVISOR_EVENTS, PULUMI_EVENTS
from tests.walk.walk import Solved, walk

TAKEN_OUT = {events.the_cluster_is_taken_out_of_its_program: 12}
# With a second cluster, a destroy is not what the administrator wants.
NO_DESTROY = dict.fromkeys([events.pulumi_destroy, events.the_state_is_lost], 0)
# The additional events and keys of each kind.
ON_HOSTS = (
    ({}, {}),
    (events.CLIENT_EVENTS, {"clients": CLIENT_HOSTS, "has_safe_defaults": True}),
    (events.ACCOUNT_EVENTS, {"keeps_gateway": True}),
    (events.ADOPTION_EVENTS, {"has_safe_defaults": True}),
    (TAKEN_OUT | {events.what_happens_to_data_changes: 10}, {"in_program": True}),
    (events.CLIENT_EVENTS | events.ACCOUNT_EVENTS, {"clients": CLIENT_HOSTS, "company": True}),
    (TAKEN_OUT | NO_DESTROY, {"has_neighbour": True, "has_safe_defaults": True}),
)
ON_VMS = (
    ({}, {}),
    ({events.the_protection_changes: 12}, {"protect_data": True, "has_safe_defaults": True}),
    (events.CLIENT_EVENTS, {"clients": CLIENT_HOSTS}),
    (TAKEN_OUT | {events.the_protection_changes: 12}, {"in_program": True}),
)


def walk_on_hosts(seed: int, solved: Solved) -> None:
    more, keys = ON_HOSTS[seed % len(ON_HOSTS)]
    walk(seed, solved, events.EVENTS | PULUMI_EVENTS | more, **keys)


def walk_on_vms(seed: int, solved: Solved) -> None:
    more, keys = ON_VMS[seed % len(ON_VMS)]
    walk(seed, solved, events.on_vms(events.EVENTS | PULUMI_EVENTS) | HYPERVISOR_EVENTS | more, vms=Hardware(), **keys)
