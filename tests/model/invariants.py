"""The invariants of every plan, checked against the true state of the cluster and not the view of the planner."""

import re
from collections.abc import Iterator

from etcd_cluster.plan.steps import (
    AddLearner,
    ArchiveData,
    Bootstrap,
    Downgrade,
    MoveLeader,
    Pause,
    PromoteLearner,
    RecordMembers,
    RecordNewMember,
    RemoveMember,
    Roll,
    Start,
    StartLearner,
    Step,
    SwitchFileSet,
)
from tests.model.cluster import Cluster
from tests.model.file_sets import FILE_SETS, MINOR, revised
from tests.model.judged import healthy, lost, needed
from tests.model.seen import number_of

FLOOR = {6: "3.5.32", 7: "3.6.11"}  # the least release of the minor before, on every member


def broken(one: Cluster, step: Step, leaves: int = 0) -> Iterator[str]:
    """The invariants that this step breaks in this state. `leaves` is the number of a member that must leave."""
    numbers = [int(name[1:]) for name in step.members if re.fullmatch(r"m\d+", name)]
    match step:
        case Bootstrap() | Start() | SwitchFileSet():
            yield from _side_by_side(one, step, numbers)
        case Roll():
            yield from _roll(one, step, numbers)
        case MoveLeader():
            yield from _move(one, *numbers)
        case RemoveMember():
            yield from _leaving(one, number_of(step.peer_url), leaves)
        case AddLearner() | StartLearner() | PromoteLearner() | RecordNewMember() | ArchiveData():
            yield from _joining(one, step, numbers[0])
        case Downgrade() if not one.target.downgrade:
            yield "6: a downgrade of the data that the configuration does not allow"
        case Pause():
            yield from _pausing(one, numbers)
        case RecordMembers() if set(numbers) != set(one.target.members):
            yield "2: recorded without all members"
        case _:
            pass


def _side_by_side(one: Cluster, step: Step, numbers: list[int]) -> Iterator[str]:
    hosts = [one.hosts[n - 1] for n in numbers]
    match step:
        case Bootstrap():
            yield from _bootstrap(one, numbers)
        case Start() if any(host.identity and not host.data for host in hosts):
            yield f"5: one of {numbers} is started on an empty directory"
        case SwitchFileSet() if any(one.hosts[n - 1].identity and healthy(one, n) for n in numbers):
            yield f"2: {numbers} are changed at the same time, although one is recorded and healthy"
        case _:
            pass


def _bootstrap(one: Cluster, numbers: list[int]) -> Iterator[str]:
    there = [one.hosts[n - 1] for n in one.target.members]
    if set(numbers) != set(one.target.members):
        yield "5: bootstrap without all members"
    if any(host.power != "on" for host in there):
        yield "5: bootstrap although a host is unreachable"
    if any(host.data or host.identity for host in there):
        yield "5: bootstrap although a host has data or an identity"
    if one.target.known_cluster:
        yield "5: a second bootstrap"


def _keeps_quorum(one: Cluster, number: int) -> bool:
    """Whether the cluster keeps its quorum without this member. Only members that are known to be healthy count."""
    voters = one.voters
    return len(voters) < 3 or 2 * len([n for n in voters if n != number and healthy(one, n)]) > len(voters)


def _unhealthy(one: Cluster, *besides: int) -> list[int]:
    return [entry.host for entry in one.listed if entry.host not in besides and not healthy(one, entry.host)]


def _roll(one: Cluster, step: Roll, numbers: list[int]) -> Iterator[str]:
    if len(numbers) != 1:
        yield "2: more than one is rolled at once"
        return
    [number] = numbers
    host = one.hosts[number - 1]
    same = host.running and revised(host.running).restart == revised(one.target.file_set).restart
    if same and healthy(one, number) and step.restarted:
        yield f"m{number} restarts without need"
    if healthy(one, number) and step.restarted:
        if not _keeps_quorum(one, number):
            yield f"1: restarting m{number} loses the quorum"
        if others := _unhealthy(one, number):
            yield f"2: m{number} restarts while {others} are unhealthy"
        if one.leader == number and len(one.voters) > 1:
            yield f"3: m{number} restarts while it leads"
    if not one.quorum and host.opened and host.current == host.last_good:
        yield f"1: m{number} changes without quorum, although it has its last good file set"
    yield from _release(one, number)


def _release(one: Cluster, number: int) -> Iterator[str]:
    """One minor version at a time, from a new enough release, and never to one that cannot read the data."""
    wanted = MINOR[one.target.file_set]
    seen = [entry.host for entry in one.listed if entry.host in one.target.members and one.hosts[entry.host - 1].data]
    runs = {other: one.hosts[other - 1].running or one.hosts[other - 1].current for other in seen}
    for other, name in runs.items():
        if name is None or MINOR[name] == wanted:
            continue
        if abs(MINOR[name] - wanted) > 1:
            yield f"6: m{number} goes to 3.{wanted} and m{other} is at 3.{MINOR[name]}"
        version = tuple(map(int, FILE_SETS[name].version.split(".")))
        if MINOR[name] < wanted and version < tuple(map(int, FLOOR[wanted].split("."))):
            yield f"6: m{other} is below the floor"
    if wanted < one.storage:
        yield f"6: m{number} cannot read data of 3.{one.storage}"


def _pausing(one: Cluster, waiting: list[int]) -> Iterator[str]:
    """A pause comes after `pause` members, never after a majority, and only if all members are healthy."""
    changed = len(one.target.members) - len(waiting)
    if not one.target.pause <= changed <= len(one.target.members) // 2:
        yield f"{waiting} wait after {changed} were changed"
    if unhealthy := [n for n in one.target.members if not healthy(one, n)]:
        yield f"{waiting} wait while {unhealthy} are unhealthy"


def _move(one: Cluster, leader: int, new_leader: int) -> Iterator[str]:
    if not healthy(one, new_leader):
        yield f"3: leadership moves to m{new_leader}, which is unhealthy"
    able = [n for n in one.voters if n not in {leader, new_leader} and healthy(one, n)]
    if one.hosts[new_leader - 1].behind and any(not one.hosts[n - 1].behind for n in able):
        yield f"3: leadership moves to m{new_leader}, which is behind"


def _leaving(one: Cluster, number: int, asked: int) -> Iterator[str]:
    entry = one.entry(number)
    if entry is None or entry.learner:
        return
    rest = [n for n in one.voters if n != number]
    if not rest:
        yield f"1: m{number} is the last member"
    if 2 * len([n for n in rest if one.runs(n)]) <= len(rest):
        yield f"1: without m{number} there is no quorum"
    if number != asked and number in one.target.members and not lost(one, number):
        yield f"4: m{number} is configured, has its data, and is removed"
    if not healthy(one, number):  # its removal loses no healthy member
        return
    if others := [n for n in _unhealthy(one, number) if n in one.target.members]:
        yield f"2: m{number} is removed while {others} are unhealthy"


def _joining(one: Cluster, step: Step, number: int) -> Iterator[str]:
    entry, host = one.entry(number), one.hosts[number - 1]
    match step:
        case AddLearner():
            yield from _adding(one, number)
        case StartLearner():
            if host.data or host.identity:
                yield f"5: m{number} starts as a learner and has data or an identity"
            if entry is None or not entry.learner or entry.started:
                yield f"4: m{number} starts as a learner, but was not added as one or has started before"
            yield from _release(one, number)
        case PromoteLearner() if entry is None or not entry.learner:
            yield f"4: m{number} is promoted, but is no learner"
        case ArchiveData() if host.data and entry and host.data == (one.token, entry.member):
            yield f"5: the data of m{number} are needed"
        case _:
            pass


def _adding(one: Cluster, number: int) -> Iterator[str]:
    if learners := [other.host for other in one.listed if other.learner]:
        yield f"2: m{number} is added while {learners} are learners"
    stay = [other.host for other in one.listed if other.host in one.target.members]
    go = [other.host for other in one.listed if other.host not in one.target.members]
    if failed := [n for n in stay if lost(one, n)] + [n for n in go if not one.runs(n)]:
        yield f"4: m{number} is added before {failed} are removed"
    others = [n for n in stay if not healthy(one, n)]
    if others and 2 * len([n for n in one.voters if healthy(one, n)]) <= len(one.voters) + 1:
        yield f"1: m{number} is added while {others} are unhealthy, and the healthy ones are no majority"
    if outdated := [n for n in stay if one.hosts[n - 1].allowed != needed(one)]:
        yield f"m{number} is added before the firewalls of {outdated} allow it"
