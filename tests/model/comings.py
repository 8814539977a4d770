"""Simulates the steps that change the member list."""

from collections.abc import Callable
from typing import NamedTuple

from etcd_cluster.plan import steps as planned
from etcd_cluster.plan.steps import Step
from tests.model.cluster import Cluster, Data, Entry, Initial
from tests.model.judged import healthy, is_outdated, joined, whole
from tests.model.seen import number_of

Change = Callable[[Cluster], Cluster]


class Doing(NamedTuple):
    """The states after a step: `cut` if it was interrupted or failed, `done` if it succeeded; None if it cannot."""

    cut: tuple[Cluster, ...]
    done: Cluster | None

    @property
    def all(self) -> tuple[Cluster, ...]:
        """All states that are possible after the step."""
        return self.cut if self.done is None else (*self.cut, self.done)


def listed(step: Step, one: Cluster) -> Doing:
    """The states after such a step. Add new steps here, or in effects.py."""
    number = int(step.members[0][1:]) if step.members[0][1:].isdigit() else 0
    match step:
        case planned.RemoveMember():
            return _removed(one, number_of(step.peer_url))
        case planned.ArchiveData():
            return Doing((), _archived(one, number))
        case planned.AddLearner():
            return _added(one, number)
        case planned.StartLearner():
            return Doing((), _started_learner(one, number))
        case planned.PromoteLearner():
            return _promoted(one, number)
        case planned.RecordNewMember():
            up = tuple(n for n in joined(one, number) if n == number or healthy(one, n))
            last_good = whole(one, up, leaving_urls=True)
            return Doing((), confirmed(number)(one) if last_good else None)
        case _:
            raise NotImplementedError(f"the model of the tests has no code for the step {type(step).__name__}")


def _started_learner(one: Cluster, number: int) -> Cluster:
    empty(one, number)
    initial = Initial("existing", one.token, tuple(entry.host for entry in one.listed))
    return one.launch(number, initial=initial, current=one.target.file_set)


def _archived(one: Cluster, number: int) -> Cluster:
    reached(one, number)
    host, entry = one.hosts[number - 1], one.entry(number)
    needed_there = entry is not None and host.data == Data(one.token, entry.member)
    assert not needed_there, f"the data of m{number} are needed"
    return one.put(number, wanted=False, running=None, opened=False, data=None, identity=None, initial=None)


def _removed(one: Cluster, number: int) -> Doing:
    """Leadership moves to a member that stays, and the member stops if the others are a quorum.

    etcd refuses a removal after which there is no quorum.
    """
    entry = one.entry(number)
    rest = [n for n in one.up if n != number]
    able = [n for n in rest if healthy(one, n) and n in one.target.members]
    enough = 2 * len(rest) > len([n for n in one.voters if n != number])
    if entry is None or not able or not one.quorum or not (entry.learner or enough):
        return Doing((), None)
    moved = one._replace(leader=able[-1]) if one.leader == number else one
    stopped = moved
    if healthy(one, number) and 2 * len([n for n in rest if healthy(one, n)]) > len(one.voters):
        stopped = moved.put(number, wanted=False, running=None, opened=False)
        assert stopped.quorum, f"m{number} was stopped, and the cluster lost its quorum"
    left = tuple(other for other in stopped.listed if other is not entry)
    cut = tuple(state for state in (moved, stopped) if state is not one)
    return Doing(cut, stopped._replace(listed=left).put(number))


def _added(one: Cluster, number: int) -> Doing:
    assert one.entry(number) is None, f"m{number} was added twice"
    size = len(one.voters)
    if any(entry.learner for entry in one.listed) or not one.quorum or len(one.up) < (size + 1) // 2 + 1 - (size == 1):
        return Doing((), None)
    used = {data.member for data in (one.hosts[number - 1].data, one.hosts[number - 1].identity) if data}
    fresh = next(member for member in range(1, 99) if member not in used)
    return Doing((), settled_with(one, Entry(number, fresh, learner=True)))


def settled_with(one: Cluster, entry: Entry) -> Cluster:
    """The cluster with this entry instead of an older one of the same host."""
    others = [other for other in one.listed if other.host != entry.host]
    return one._replace(listed=tuple(sorted([*others, entry]))).put(entry.host)


def _promoted(one: Cluster, number: int) -> Doing:
    entry = one.entry(number)
    if entry is None or not entry.learner or not one.quorum or not one.runs(number):
        return Doing((), None)
    return Doing((), settled_with(one, entry._replace(learner=False)))


def confirmed(number: int) -> Change:
    """The change that records the identity of the member."""

    def change(one: Cluster) -> Cluster:
        host = one.hosts[number - 1]
        assert host.data
        initial = Initial("existing", one.token, ())
        last_good = host.last_good if is_outdated(one, number) else host.current
        return one.put(number, initial=initial, identity=host.data, last_good=last_good)

    return change


def reached(one: Cluster, number: int) -> None:
    """Asserts that the host is reachable."""
    assert one.hosts[number - 1].power == "on", f"a step for m{number}, whose host does not answer"


def empty(one: Cluster, number: int) -> None:
    """Asserts that the host has no data and no identity."""
    reached(one, number)
    assert one.hosts[number - 1].data is None, f"m{number} has data"
    assert one.hosts[number - 1].identity is None, f"m{number} has an identity"
