"""Changes observations for tests, and reads the plans that are made from them."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import Plan, Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Entry, Observation, Unreachable
from tests.helpers.desired_states import desired, etcd, file_set
from tests.helpers.generated_observations import UNITS, confirmed

# Fields for `changed`: etcd is stopped, and on a bare host it has no files either.
DOWN = {"status": None, "entries": None, "unit": UNITS[2]}
BARE = {"identity": None, "initial": None, "data": False, **DOWN}


def changed(seen: Observation, name: str, /, **fields: object) -> Observation:
    return Observation(hosts=tuple(copy_with(h, **fields) if h.name == name else h for h in seen.hosts))


def without(seen: Observation, name: str) -> Observation:
    """The same observation, but the host of this member is unreachable."""
    return Observation(
        hosts=tuple(h for h in seen.hosts if h.name != name), unreachable=(Unreachable(name=name, reason="gone"),)
    )


def removed(seen: Observation, name: str) -> Observation:
    """The same observation, but this member was removed from the cluster."""
    left = [copy_with(h, entries=tuple(e for e in h.entries or () if e.name != name)) for h in seen.hosts]
    return changed(Observation(hosts=tuple(left)), name, **DOWN)


def unreachable(seen: Observation, name: str) -> Observation:
    return copy_with(without(seen, name), unreachable=(Unreachable(name=name, reason="no route to host"),))


def with_settings(wanted: Desired, settings: str) -> Desired:
    return desired(len(wanted.members), file_set(settings=settings))


def newcomer() -> Observation:
    """A cluster of m1 and m3, and an empty host for m2."""
    seen, _ = confirmed()
    return changed(removed(seen, "m2"), "m2", **BARE)


def listed(seen: Observation, entry: Entry) -> Observation:
    """The same observation, with one more entry in the member list."""
    told = [copy_with(h, entries=(*h.entries, entry)) if h.entries is not None else h for h in seen.hosts]
    return copy_with(seen, hosts=tuple(told))


def as_learner(name: str) -> Entry:
    _, wanted = confirmed()
    return Entry(id="22", name=name, peer_url=wanted.member("m2").peer_url, client_url="", learner=True)


def alone(applied: int = 9) -> Observation:
    """m1 is left of three members. It still answers, but has no quorum."""
    seen, _ = confirmed()
    status = seen["m1"].status
    assert status
    left = changed(seen, "m1", entries=None, status=copy_with(status, applied=applied))
    away = (Unreachable(name="m2", reason="no route to host"), Unreachable(name="m3", reason="no route to host"))
    return Observation(hosts=(left["m1"],), unreachable=away)


def well(*names: str) -> frozenset[str]:
    return frozenset(etcd(name).client_url for name in names)


def kinds(steps: Plan | Refusal) -> list[type]:
    assert isinstance(steps, tuple), steps
    return [type(step) for step in steps]


def refusal_message(seen: Observation, wanted: Desired) -> str:
    refusal = plan(seen, wanted)
    assert isinstance(refusal, Refusal), refusal
    return refusal.message
