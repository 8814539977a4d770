"""Simulates the steps of a restore, and asserts that no data are lost and that no client comes in too early."""

from itertools import count

from etcd_cluster.operations.plan import restore
from etcd_cluster.operations.plan import restore_steps as planned
from etcd_cluster.operations.plan.steps import Plan, Refusal, Step
from etcd_cluster.operations.state.restores import Origin
from tests.operations.model.cluster import Cluster, Data, Entry, Host, Initial, Restore
from tests.operations.model.comings import Change, Doing, confirmed, reached
from tests.operations.model.effects import side_by_side
from tests.operations.model.judged import whole
from tests.operations.model.records import SNAPSHOT
from tests.operations.model.seen import look, observation, wanted


def fresh(one: Cluster) -> int:
    """The number of the next cluster."""
    kept = [found for host in one.hosts for found in (host.data, host.identity, host.initial, host.restore) if found]
    tokens = {found.token for found in kept}
    return next(token for token in count(one.token + 1) if token not in tokens)


def restoring(one: Cluster, token: int) -> Plan | Refusal:
    """The plan of the command `restore`, in a run that makes the cluster with this number."""
    seen = observation(look(one))
    members = restore.participants(seen, wanted(one.target), ())
    if isinstance(members, Refusal):
        return members
    names = {target.name for target in members.members}
    seen = seen.model_copy(update={"hosts": tuple(host for host in seen.hosts if host.name in names)})
    if restore.refuse_restoring(seen, members):
        return restore.restoring(seen, members)
    origin = Origin(former=(f"c{one.token}",), sha256=SNAPSHOT)
    snapshot = planned.Snapshot(token=f"t{token}", origin=origin, source="a backup", bump=9)
    return restore.restoring(seen, members, snapshot)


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
        case planned.StartRestored():
            return side_by_side(one, numbers, _launched)
        case planned.CheckRestored():
            last_good = whole(one._replace(alarm=False), numbers, leaving_urls=True) and set(numbers) == set(
                _there(one)
            )
            return side_by_side(one._replace(alarm=False), numbers, confirmed) if last_good else Doing((), None)
        case planned.FinishRestore():
            return side_by_side(one, numbers, lambda n: lambda c: _finished(c, n))
        case _:
            raise NotImplementedError(type(step).__name__)


def _prepared(one: Cluster, number: int, ready: Restore) -> Cluster:
    reached(one, number)
    known = one.hosts[number - 1].restore
    assert known is None or not known.begun or known.token == ready.token, f"m{number} has begun another restore"
    return one.put(number, restore=ready._replace(begun=known is not None and known.begun))


def _begun(one: Cluster, number: int) -> Cluster:
    reached(one, number)
    for other in one.target.members:
        host = one.hosts[other - 1]
        assert host.restore or host.former or host == Host(), f"m{number} stops, but m{other} is not prepared"
    restore = one.hosts[number - 1].restore
    assert restore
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
        knows = there.former or (there.restore and there.restore.begun)
        assert knows or there == Host(), f"m{other} does not know of the restore, and was not rebuilt"
        assert not there.running or there.data == Data(token, 1), f"m{other} runs with its former data"
    if one.token != token:
        one = one._replace(token=token, listed=tuple(Entry(n, 1, started=True) for n in host.restore.members), leader=0)
    known = Data(token, 1)
    return one.put(
        number,
        restore=host.restore._replace(placed=True),
        data=known,
        identity=known,
        initial=Initial("existing", token, ()),
        current=one.target.revision,
        former=one.target.known_cluster,
    )


def _launched(number: int) -> Change:
    def launched(one: Cluster) -> Cluster:
        reached(one, number)
        host = one.hosts[number - 1]
        assert host.data == Data(one.token, 1), f"m{number} starts with its former data"
        assert host.closed, f"clients can connect to m{number} before all members are healthy"
        return one if host.wanted else one.launch(number)

    return launched


def _finished(one: Cluster, number: int) -> Cluster:
    reached(one, number)
    open_already = any(host.former and host.restore is None for host in one.hosts)
    healthy = whole(one, _there(one), leaving_urls=True)
    assert open_already or healthy, "clients come in before all members are healthy"
    return one.put(number, restore=None, allowed=_allowed(one), closed=False)


def _there(one: Cluster) -> tuple[int, ...]:
    """The members whose hosts were not rebuilt."""
    return tuple(n for n in one.target.members if one.hosts[n - 1] != Host())


def _allowed(one: Cluster) -> tuple[tuple[int, bool], ...]:
    return tuple((n, True) for n in _there(one))
