"""Simulates the steps of a restore, and asserts that no data are lost and that no client comes in too early."""

from collections.abc import Callable
from functools import cache
from itertools import count

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.restore import steps as planned
from etcd_cluster.plan.restore.abort import abort_participants, plan_abort
from etcd_cluster.plan.restore.file_sets import with_healthy_file_sets
from etcd_cluster.plan.restore.participants import participants
from etcd_cluster.plan.restore.planner import plan_restore
from etcd_cluster.plan.restore.unfinished import refuse_during_restore
from etcd_cluster.plan.steps import Plan, Refusal, Step
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import LastGood, Origin
from tests.model.cluster import Cluster, Data, Entry, Host, Initial, Restore
from tests.model.comings import Change, Doing, reached
from tests.model.effects import side_by_side
from tests.model.file_sets import FILE_SETS, revised
from tests.model.judged import whole
from tests.model.records import SNAPSHOT
from tests.model.seen import look, observation, wanted

RETURNED = ("identity", "initial", "current", "last_good", "previous")


def fresh(one: Cluster) -> int:
    """The number of the next cluster."""
    kept = [found for host in one.hosts for found in (host.data, host.identity, host.initial, host.restore) if found]
    tokens = {found.token for found in kept}
    return next(token for token in count(one.token + 1) if token not in tokens)


@cache
def restoring(one: Cluster, token: int) -> Plan | Refusal:
    """The plan of the command `restore`, in a run that makes the cluster with this number."""
    seen = observation(look(one))
    members = participants(seen, wanted(one.target), ())
    if isinstance(members, Refusal):
        return members
    seen = _only(seen, members)
    members = _with_file_sets(one, seen, members)
    if refuse_during_restore(seen, members):
        return plan_restore(seen, members)
    origin = Origin(former=(f"c{one.token}",), sha256=SNAPSHOT)
    snapshot = planned.Snapshot(token=f"t{token}", origin=origin, source="a backup", bump=9)
    return plan_restore(seen, members, snapshot)


@cache
def aborting(one: Cluster) -> Plan | Refusal:
    """The plan of the command `restore --abort`."""
    seen = observation(look(one))
    members = abort_participants(seen, wanted(one.target), ())
    return members if isinstance(members, Refusal) else plan_abort(_only(seen, members), members)


def _only(seen: Observation, members: Desired) -> Observation:
    names = {target.name for target in members.members}
    return copy_with(seen, hosts=tuple(host for host in seen.hosts if host.name in names))


def _with_file_sets(one: Cluster, seen: Observation, members: Desired) -> Desired:
    everybody = " ".join(f"{member.peer_url} {member.client_url}" for member in members.voters)
    last_good = {
        f"m{number}": LastGood(file_set=revised(host.last_good), configuration=everybody, expires=1)
        for number, host in enumerate(one.hosts, 1)
        if host.last_good and host.last_good != one.target.file_set
    }
    return with_healthy_file_sets(seen, members, last_good, "") if last_good else members


@cache
def _file_set(one: Cluster, number: int) -> str:
    """The name of the file set that the restore gives this member."""
    if one.hosts[number - 1].last_good in {None, one.target.file_set}:
        return one.target.file_set
    everybody = wanted(one.target)
    alone = copy_with(everybody, members=(everybody.target(f"m{number}"),))
    [target] = _with_file_sets(one, observation(look(one)), alone).members
    return next(name for name, file_set in FILE_SETS.items() if file_set == target.file_set)


def doing(step: Step, one: Cluster) -> Doing:
    """The states after this step."""
    numbers = tuple(int(name[1:]) for name in step.members)
    match step:
        case planned.PrepareRestore():
            ready = Restore(int(step.snapshot.token[1:]), one.target.members)
            return side_by_side(one, numbers, lambda n: lambda c: _prepared(c, n, ready))
        case planned.BeginRestore():
            return side_by_side(one, numbers, lambda n: lambda c: _begun(c, n))
        case planned.ReplaceData():
            return side_by_side(one, numbers, lambda n: lambda c: _replaced(c, n))
        case planned.SwitchRestored():
            return _then(side_by_side(one, numbers, _stopped), numbers, _switched)
        case planned.StartRestored():
            return side_by_side(one, numbers, _launched)
        case planned.CheckRestored():
            last_good = whole(one._replace(alarm=False), numbers, leaving_urls=True) and set(numbers) == set(
                _there(one)
            )
            return side_by_side(one._replace(alarm=False), numbers, _recorded) if last_good else Doing((), None)
        case planned.FinishRestore():
            committed = side_by_side(one, numbers, lambda n: lambda c: _with_undo(c, n, "impossible"))
            return _then(committed, numbers, lambda n: lambda c: _finished(c, n))
        case _:
            return _aborting(step, one, numbers)


def _aborting(step: Step, one: Cluster, numbers: tuple[int, ...]) -> Doing:
    match step:
        case planned.BeginAbort():
            marked = side_by_side(one, numbers, lambda n: lambda c: _with_undo(c, n, "begun"))
            return _then(marked, numbers, _stopped)
        case planned.ReturnPreviousData():
            return side_by_side(one, numbers, lambda n: lambda c: _returned(c, n))
        case planned.FinishAbort():
            for number, host in enumerate(one.hosts, 1):
                one = one.put(number, restore=None) if host.restore and not host.restore.begun else one
            return side_by_side(one, numbers, lambda n: lambda c: _resumed(c, n))
        case _:
            raise NotImplementedError(type(step).__name__)


def _then(first: Doing, numbers: tuple[int, ...], change: Callable[[int], Change]) -> Doing:
    """The states of a step that makes a second change after the first one is done on all hosts."""
    assert first.done
    second = side_by_side(first.done, numbers, change)
    return Doing((*first.all, *second.cut), second.done)


def _stopped(number: int) -> Change:
    return lambda one: one.put(number, wanted=False, running=None, opened=False)


def _switched(number: int) -> Change:
    return lambda one: one.put(number, current=_file_set(one, number))


def _recorded(number: int) -> Change:
    return lambda one: one.put(number, last_good=one.hosts[number - 1].current)


def _with_undo(one: Cluster, number: int, undo: str) -> Cluster:
    reached(one, number)
    restore = one.hosts[number - 1].restore
    assert restore
    if undo == "impossible" and not restore.undo:
        return one
    assert restore.undo in {"possible", undo}, f"m{number}: the restore is both finished and given up"
    return one.put(number, restore=restore._replace(undo=undo))


def _returned(one: Cluster, number: int) -> Cluster:
    reached(one, number)
    host = one.hosts[number - 1]
    assert host.restore
    assert host.restore.saved
    restored = Data(host.restore.token, 1)
    for other in one.hosts:
        assert not (other.wanted and other.data == restored), "a member runs with the restored data"
        assert other.closed or other.identity != restored, "clients may have written to the restored data"
        assert not other.restore or other.restore.undo != "possible", "a host can still finish the restore"
    token, listed = host.restore.replaces
    files = {name: getattr(host.restore.saved, name) for name in RETURNED}
    data = host.restore.aside or (None if host.data == restored else host.data)
    record = host.restore._replace(undo="returned", aside=None)
    return one._replace(token=token, listed=listed).put(number, restore=record, data=data, **files)


def _resumed(one: Cluster, number: int) -> Cluster:
    reached(one, number)
    assert all(host.restore.undo == "returned" for host in one.hosts if host.restore), "a host has restored data"
    restore = one.hosts[number - 1].restore
    assert restore
    assert restore.saved
    allowed = restore.saved.allowed or _allowed(one)
    return one.put(number, restore=None, closed=False, allowed=allowed, wanted=restore.saved.wanted)


def _prepared(one: Cluster, number: int, ready: Restore) -> Cluster:
    reached(one, number)
    known = one.hosts[number - 1].restore
    assert known is None or not known.begun or known.token == ready.token, f"m{number} has begun another restore"
    return one.put(number, restore=known._replace(placed=False) if known and known.begun else ready)


def _begun(one: Cluster, number: int) -> Cluster:
    reached(one, number)
    for other in one.target.members:
        host = one.hosts[other - 1]
        assert host.restore or host.previous or host == Host(), f"m{number} stops, but m{other} is not prepared"
    restore = one.hosts[number - 1].restore
    assert restore
    if not restore.begun:
        saved = one.hosts[number - 1]._replace(restore=None)
        restore = restore._replace(undo="possible", saved=saved, replaces=(one.token, one.listed))
    stopped = {"wanted": False, "running": None, "opened": False}
    return one.put(number, restore=restore._replace(begun=True), allowed=_allowed(one), closed=True, **stopped)


def _replaced(one: Cluster, number: int) -> Cluster:
    reached(one, number)
    host = one.hosts[number - 1]
    assert host.restore
    assert not host.restore.placed, f"m{number} has no restored data beside its own"
    token = host.restore.token
    for other in one.target.members:
        there = one.hosts[other - 1]
        knows = there.previous or (there.restore and there.restore.begun)
        assert knows or there == Host(), f"m{other} does not know of the restore, and was not rebuilt"
        assert not there.running or there.data == Data(token, 1), f"m{other} runs with its previous data"
    if one.token != token:
        one = one._replace(token=token, listed=tuple(Entry(n, 1, started=True) for n in host.restore.members), leader=0)
    known = Data(token, 1)
    return one.put(
        number,
        restore=host.restore._replace(placed=True, aside=host.restore.aside or host.data),
        data=known,
        identity=known,
        initial=Initial("existing", token, ()),
        current=_file_set(one, number),
        previous=one.target.known_cluster,
    )


def _launched(number: int) -> Change:
    def launched(one: Cluster) -> Cluster:
        reached(one, number)
        host = one.hosts[number - 1]
        assert host.data == Data(one.token, 1), f"m{number} starts with its previous data"
        assert host.closed, f"clients can connect to m{number} before all members are healthy"
        return one if host.wanted else one.launch(number)

    return launched


def _finished(one: Cluster, number: int) -> Cluster:
    reached(one, number)
    open_already = any(host.previous and host.restore is None for host in one.hosts)
    healthy = whole(one, _there(one), leaving_urls=True)
    assert open_already or healthy, "clients come in before all members are healthy"
    return one.put(number, restore=None, allowed=_allowed(one), closed=False)


def _there(one: Cluster) -> tuple[int, ...]:
    """The members whose hosts were not rebuilt."""
    return tuple(n for n in one.target.members if one.hosts[n - 1] != Host())


def _allowed(one: Cluster) -> tuple[tuple[int, bool], ...]:
    return tuple((n, True) for n in _there(one))
