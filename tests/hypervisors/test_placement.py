"""The placement of a VM, for every combination of what the state and libvirt say."""

from itertools import product

import pytest

from etcd_cluster.hypervisors.live import DomainList
from etcd_cluster.hypervisors.placement import Placement, VmRecord, classify

DOMAIN_LISTS = {
    "same": DomainList(uuids=["1"], names=["vm"], running=[]),
    "renamed": DomainList(uuids=["1"], names=["other"], running=[]),
    "namesake": DomainList(uuids=["2"], names=["vm"], running=[]),
    "empty": DomainList(uuids=[], names=[], running=[]),
    "unread": None,
}
ANY = " ".join(DOMAIN_LISTS)
BY_UUID, NO_UUID = "same renamed", "namesake empty"
BY_NAME, NO_NAME = "same namesake", "renamed empty"
# Whether the member has joined; what the state has; the configured hypervisor; the one of the previous `uri`.
TABLE = [
    (False, "domain volume", ANY, f"unedited {ANY}", Placement.EXPECTED),
    (False, "nothing", NO_NAME, f"unedited {ANY}", Placement.EXPECTED),
    (False, "nothing", BY_NAME, f"unedited {ANY}", Placement.UNRECORDED),
    (False, "nothing", "unread", f"unedited {ANY}", Placement.UNCHECKED),
    (True, "domain", ANY, "unedited", Placement.EXPECTED),
    (True, "domain", BY_UUID, ANY, Placement.EXPECTED),
    (True, "domain", NO_UUID, BY_UUID, Placement.ELSEWHERE),
    (True, "domain", NO_UUID, f"{NO_UUID} unread", Placement.LOST),
    (True, "domain", "unread", ANY, Placement.UNCHECKED),
    (True, "volume", BY_NAME, f"unedited {ANY}", Placement.EXPECTED),
    (True, "volume", NO_NAME, "unedited", Placement.MISSING),
    (True, "volume", NO_NAME, f"{NO_NAME} unread", Placement.LOST),
    (True, "nothing", BY_NAME, f"unedited {ANY}", Placement.RETURNED),
    (True, "nothing", NO_NAME, f"unedited {NO_NAME} unread", Placement.MISSING),
    (True, "volume nothing", NO_NAME, BY_NAME, Placement.ELSEWHERE),
    (True, "volume nothing", "unread", f"unedited {ANY}", Placement.UNCHECKED),
]
CASES = [
    ((has_joined, *case), placement)
    for has_joined, *columns, placement in TABLE
    for case in product(*map(str.split, columns))
]


def test_the_table_has_every_case_once() -> None:
    every = product((False, True), ("domain", "volume", "nothing"), DOMAIN_LISTS, ("unedited", *DOMAIN_LISTS))
    assert sorted(case for case, _ in CASES) == sorted(every)
    assert {placement for _, placement in CASES} == set(Placement)


@pytest.mark.parametrize(("case", "placement"), CASES, ids=str)
def test_the_placement_needs_only_the_hypervisors_that_the_record_names(case: tuple, placement: Placement) -> None:
    has_joined, recorded, configured, previous = case
    vm = VmRecord(
        domain="vm",
        uri="new",
        recorded_uri="new" if previous == "unedited" else "old",
        uuid="1" if recorded == "domain" else "",
        has_data_volume=recorded != "nothing",
        has_joined=has_joined,
    )
    answers = {"new": DOMAIN_LISTS[configured], "old": DOMAIN_LISTS.get(previous)}
    readable = {uri: answer for uri, answer in answers.items() if answer}
    assert classify(vm, readable) == placement
    assert classify(vm, {uri: readable[uri] for uri in vm.uris_to_read & readable.keys()}) == placement
