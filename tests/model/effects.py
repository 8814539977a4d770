"""Simulates the steps of a plan change by change, so that a run can be interrupted between any two changes."""

import re
from collections.abc import Callable
from itertools import combinations

from etcd_cluster.plan import steps as planned
from etcd_cluster.plan.steps import Step
from tests.model.cluster import Cluster, Host, Initial, settled
from tests.model.comings import Change, Doing, confirmed, empty, listed, reached
from tests.model.judged import is_outdated, needed, whole


def doing(step: Step, one: Cluster) -> Doing:  # noqa: C901
    """The states after this step. Add new steps here."""
    numbers = tuple(int(name[1:]) for name in step.members if re.fullmatch(r"m\d", name))
    match step:
        case planned.UpdateFirewall():
            return side_by_side(one, numbers, lambda n: lambda c: c.put(n, allowed=needed(c), closed=False))
        case planned.Bootstrap():
            bootstrapped = side_by_side(one, numbers, _bootstrapped(one))
            return Doing(tuple(map(renumbered, bootstrapped.cut)), bootstrapped.done and renumbered(bootstrapped.done))
        case planned.SwitchFileSet():
            return side_by_side(one, numbers, lambda n: lambda c: _activated(c, n))
        case planned.RenewCertificates():
            cut, done = side_by_side(one, numbers, lambda n: lambda c: c.put(n, current=one.target.file_set))
            return (
                Doing((*cut, done), done)
                if done and whole(done, done.target.members)
                else Doing((*cut, done or one), None)
            )
        case planned.Start():
            return side_by_side(one, numbers, lambda n: lambda c: _started(c, n))
        case planned.RecordMembers():
            last_good = whole(one, numbers) and set(numbers) == set(one.target.members)
            return side_by_side(one, numbers, confirmed) if last_good else Doing((), None)
        case planned.WaitHealthy():
            return Doing((), one if whole(one, one.target.members) else None)
        case planned.MoveLeader():
            moved = one.leader == numbers[0] and numbers[1] in one.up
            return Doing((), one._replace(leader=numbers[1]) if moved else None)
        case planned.Roll():
            return _rolled(one, numbers[0], restarted=step.restarted)
        case planned.Pause():
            return Doing((), None)  # the run ends here
        case planned.Downgrade() | planned.CancelDowngrade() | planned.FinishVersionChange():
            return _lowered(step, one)
        case _:
            return listed(step, one)


def _lowered(step: planned.Downgrade | planned.CancelDowngrade | planned.FinishVersionChange, one: Cluster) -> Doing:
    minor = int(step.minor.split(".")[1])
    if not whole(one, one.target.members):
        return Doing(
            (),
            settled(one._replace(downgrade_to=0)) if isinstance(step, planned.CancelDowngrade) and one.quorum else None,
        )
    match step:
        case planned.Downgrade():
            return Doing((), settled(one._replace(downgrade_to=minor)))
        case planned.CancelDowngrade():
            return Doing((), settled(one._replace(downgrade_to=0)))
        case planned.FinishVersionChange():
            return Doing((), one if one.storage == minor and not one.downgrade_to else None)


def side_by_side(one: Cluster, numbers: tuple[int, ...], change: Callable[[int], Change]) -> Doing:
    """The states after these changes. If the run is interrupted, any of them may be done."""
    cut = []
    for size in range(1, len(numbers)):
        cut += [_in_turn(one, [change(n) for n in some]) for some in combinations(numbers, size)]
    return Doing(tuple(cut), _in_turn(one, [change(n) for n in numbers]))


def _in_turn(one: Cluster, changes: list[Change]) -> Cluster:
    for change in changes:
        one = change(one)
    return one


def renumbered(one: Cluster) -> Cluster:
    """The cluster with its tokens numbered from 1, so that repeated bootstraps lead to no new states."""
    there = [kept for host in one.hosts for kept in (host.data, host.identity, host.initial) if kept]
    tokens = sorted({kept.token for kept in there} | {one.token, one.target.known_cluster} - {0})
    rank = {0: 0, **{token: place for place, token in enumerate(tokens, 1)}}

    def again(host: Host) -> Host:
        return host._replace(
            data=host.data and host.data._replace(token=rank[host.data.token]),
            identity=host.identity and host.identity._replace(token=rank[host.identity.token]),
            initial=host.initial and host.initial._replace(token=rank[host.initial.token]),
        )

    target = one.target._replace(known_cluster=rank[one.target.known_cluster])
    return one._replace(hosts=tuple(map(again, one.hosts)), token=rank[one.token], target=target)


def _bootstrapped(before: Cluster) -> Callable[[int], Change]:
    used = {host.initial.token for host in before.hosts if host.initial} | {before.token}
    used |= {data.token for host in before.hosts for data in (host.data, host.identity) if data}
    fresh = max(used) + 1
    members = tuple(sorted(before.target.members))

    def bootstrapped(number: int) -> Change:
        def change(one: Cluster) -> Cluster:
            empty(one, number)
            allowed = tuple((n, True) for n in members)
            stopped = {"wanted": False, "running": None, "opened": False}
            initial = Initial("new", fresh, members)
            return one.put(number, initial=initial, current=one.target.file_set, allowed=allowed, **stopped)

        return change

    return bootstrapped


def _activated(one: Cluster, number: int) -> Cluster:
    reached(one, number)
    if one.hosts[number - 1].wanted:
        return one.launch(number, current=one.target.file_set)
    return one.put(number, current=one.target.file_set)


def _started(one: Cluster, number: int) -> Cluster:
    reached(one, number)
    host = one.hosts[number - 1]
    assert not (host.identity and not host.data), f"m{number}: an initialised member was started on an empty directory"
    return one if host.wanted else one.launch(number)


def _rolled(one: Cluster, number: int, *, restarted: bool) -> Doing:
    """The member switches its file set, which is recorded as the last good one or rolled back."""
    reached(one, number)
    before, wanted = one.hosts[number - 1], one.target.file_set
    switched = one.launch(number, current=wanted) if restarted else one.put(number, current=wanted)
    if not one.quorum and len(one.target.members) > 1 and switched.runs(number):
        return Doing((), switched)
    if whole(switched, switched.target.members) and not is_outdated(switched, number):
        return Doing((switched,), switched.put(number, last_good=wanted))
    previous = before.last_good or before.current
    if previous is None or previous == wanted:
        return Doing((switched,), None)
    return Doing((switched, switched.launch(number, current=previous)), None)
