"""The text of every refused change of members (UPDATE_GOLDEN=1 rewrites them): danger, member, fix.

Refused numbers of members are in tests/config/refused: `even_size`, `two_members`, `no_members`.
"""

from collections.abc import Callable
from pathlib import Path

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.members.join import plan_join
from etcd_cluster.plan.members.leave import plan_leave
from etcd_cluster.plan.members.stop import refuse_stop
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.preview.preview import preview
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, Unreachable
from tests.helpers.desired_states import desired, file_set
from tests.helpers.generated_observations import confirmed
from tests.helpers.golden import agrees_with
from tests.helpers.observations import BARE, DOWN, changed, newcomer, removed, well, without

GOLDEN = Path(__file__).parent / "golden" / "membership"


def silenced() -> Observation:
    """A cluster of three without quorum."""
    seen, _ = confirmed()
    for name in ("m2", "m3"):
        seen = changed(seen, name, **DOWN)
    return changed(seen, "m1", status=None, entries=None)


def unreachable() -> Observation:
    """The same cluster, but all members run."""
    seen, _ = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, status=None, entries=None)
    return seen


def emptied() -> Observation:
    """Hosts without any files of a member."""
    seen, _ = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **BARE)
    return seen


def wiped() -> Observation:
    """Hosts on which only the data of the members are missing."""
    seen = unreachable()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **DOWN, data=False)
    return seen


def swapped() -> Desired:
    """A configuration in which m1 and m2 have swapped their addresses."""
    wanted = desired(3)
    address = {"m1": "192.0.2.2", "m2": "192.0.2.1", "m3": "192.0.2.3"}
    members = tuple(copy_with(target, address=address[target.name]) for target in wanted.members)
    return copy_with(wanted, members=members)


def renamed() -> tuple[Observation, Desired]:
    """m4 is on a new host with the address of m2, which does not exist any more."""
    seen, wanted = confirmed()
    members = [copy_with(w, name="m4") if w.name == "m2" else w for w in wanted.members]
    return changed(seen, "m2", **BARE, name="m4"), copy_with(wanted, members=tuple(members))


def rehoused() -> tuple[Observation, Desired]:
    """m2 has another address, but is still on the same host."""
    seen, wanted = confirmed()
    members = [copy_with(w, address="192.0.2.9") if w.name == "m2" else w for w in wanted.members]
    return seen, copy_with(wanted, members=tuple(members))


def identified(seen: Observation, name: str, **other: str) -> Observation:
    identity = seen[name].identity
    assert identity is not None
    return changed(seen, name, identity=copy_with(identity, **other))


def shrunk() -> tuple[Observation, Desired]:
    """Two of five members leave, and one that stays is down."""
    seen, wanted = confirmed(5)
    return changed(Observation(hosts=seen.hosts[:3]), "m3", status=None, entries=None), copy_with(
        wanted, members=wanted.members[:3]
    )


def not_answering(*names: str) -> Observation:
    """Three empty hosts, of which these are unreachable."""
    hosts = tuple(host for host in emptied().hosts if host.name not in names)
    return Observation(
        hosts=hosts, unreachable=tuple(Unreachable(name=name, reason="no route to host") for name in names)
    )


three = desired(3)
CASES: dict[str, Callable[[], object]] = {
    "join-beside-an-unhealthy-one": lambda: plan_join(changed(newcomer(), "m3", **DOWN), three, "m2"),
    "join-without-quorum": lambda: plan_join(changed(changed(newcomer(), "m3", **DOWN), "m1", **DOWN), three, "m2"),
    "join-from-an-unreachable-host": lambda: plan_join(without(newcomer(), "m2"), three, "m2"),
    "join-with-strange-data": lambda: plan_join(changed(newcomer(), "m2", data=True), three, "m2"),
    "join-in-the-place-of-another": lambda: plan_join(*renamed(), "m4"),
    "join-with-another-minor": lambda: plan_join(newcomer(), desired(3, file_set(release="3.7.3")), "m2"),
    "remove-beside-an-unhealthy-one": lambda: plan(*shrunk()),
    "leave-beside-an-unhealthy-one": lambda: plan_leave(changed(confirmed()[0], "m3", **DOWN), three, "m2"),
    "leave-beside-a-missing-one": lambda: plan_leave(removed(confirmed()[0], "m1"), three, "m2"),
    "leave-without-quorum": lambda: plan_leave(silenced(), three, "m1"),
    "leave-with-unreachable-hosts": lambda: plan_leave(not_answering("m2", "m3"), three, "m1"),
    "leave-as-the-last-one": lambda: plan_leave(*confirmed(1), "m1"),
    "rebuild-beside-an-unhealthy-one": lambda: (
        preview(changed(confirmed()[0], "m3", **DOWN), three, joining={"m2"}).refusal
    ),
    "stop-beside-an-unhealthy-one": lambda: refuse_stop("m1", confirmed()[0], three, well("m1", "m2")),
    "data-lost-without-quorum": lambda: plan(changed(unreachable(), "m2", **DOWN, data=False), three),
    "all-data-lost": lambda: plan(wiped(), three),
    "all-under-new-names": lambda: plan(emptied(), copy_with(three, known_cluster="c1")),
    "all-unreachable": lambda: plan(not_answering("m1", "m2", "m3"), copy_with(three, known_cluster="c1")),
    "another-peer-port": lambda: plan(confirmed()[0], copy_with(three, peer_port=2390)),
    "another-address": lambda: plan_join(*rehoused(), "m2"),
    "names-swapped": lambda: plan(confirmed()[0], swapped()),
    "two-clusters": lambda: plan(identified(confirmed()[0], "m3", cluster_id="c2"), three),
    "two-bootstraps": lambda: plan(identified(confirmed()[0], "m3", token="t2"), three),
    "bootstrapped-by-another-stack": lambda: plan(confirmed()[0], copy_with(three, token_prefix="other-")),
    "not-the-cluster-of-this-stack": lambda: plan(confirmed()[0], copy_with(three, known_cluster="c9")),
}


@pytest.mark.parametrize("case", sorted(CASES))
def test_a_refused_change_of_members_prints_its_golden_file(case: str) -> None:
    told = CASES[case]()
    message = told.message if isinstance(told, Refusal) else told
    assert isinstance(message, str)
    assert message, "it is not refused"
    assert agrees_with(GOLDEN / f"{case}.txt", message + "\n")


def test_every_golden_file_has_a_case() -> None:
    assert {path.stem for path in GOLDEN.iterdir()} == set(CASES)
