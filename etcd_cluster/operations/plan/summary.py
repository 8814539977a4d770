"""The state of a cluster and its plan in one line each. Pure."""

from collections.abc import Sequence

from etcd_cluster.operations.plan.refusals import listed
from etcd_cluster.operations.plan.steps import Roll, Step
from etcd_cluster.operations.sentences import advised
from etcd_cluster.operations.state import space
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import UP, Fix, RemoveKey, RevertKeys, way
from etcd_cluster.operations.state.health import health_issues
from etcd_cluster.operations.state.member_list import narrowed, without
from etcd_cluster.operations.state.observed import Observation

NOTHING = "nothing to change"


def condition(seen: Observation, desired: Desired) -> str:
    """The state of the cluster in one line: number of healthy members, leader, version of etcd."""
    if not any(host.touched for host in seen.hosts):
        return "no cluster was found, but not every host was read" if seen.unreachable else "no cluster yet"
    learners = sorted(_learners(seen, desired))
    size, issues = _issues(seen, desired)
    leader = next((host.name for host in seen.hosts if host.leads and host.entries is not None), None)
    versions = sorted({host.status.version for host in seen.hosts if host.status})
    return ", ".join(
        [
            f"{size - len(issues)} of {size} {'voters' if learners else 'members'} healthy",
            *(f"learner {name}" for name in learners),
            f"leader {leader}" if leader else "no leader",
            *([f"etcd {' and '.join(versions)}"] if versions else []),
        ]
    )


def voting(seen: Observation, desired: Desired) -> Desired:
    """The desired state without members that have no vote now: learners, and members that `narrowed` leaves out."""
    return without(seen, narrowed(seen, desired, ""), _learners(seen, desired)) if seen.entries else desired


def _learners(seen: Observation, desired: Desired) -> frozenset[str]:
    urls = {entry.peer_url for entry in seen.entries or () if entry.learner}
    return frozenset(target.name for target in desired.members if desired.member(target.name).peer_url in urls)


def _issues(seen: Observation, desired: Desired) -> tuple[int, tuple[str, ...]]:
    """The number of voters in the cluster now, and the health issues of the unhealthy ones."""
    if seen.entries is None:
        return len(desired.members), tuple(issue.headline for issue in health_issues(seen, desired))
    urls = {entry.peer_url for entry in seen.entries if not entry.learner}
    there = {target.name for target in desired.members if desired.member(target.name).peer_url in urls}
    whole = voting(seen, desired)
    gone = there - {target.name for target in whole.members}
    return len(there), (
        *(f"{name}: the data are missing" for name in sorted(gone)),
        *(issue.headline for issue in health_issues(seen, whole)),
    )


def described(seen: Observation, desired: Desired) -> str:
    """The name of the cluster, its state, and the health issues of its members."""
    alive = any(host.touched for host in seen.hosts)
    learners = _learners(seen, desired)
    issues = (
        *(_issues(seen, desired)[1] if alive else ()),
        *(issue.headline for issue in health_issues(seen, desired) if issue.member in learners),
    )
    return "; ".join([f"{desired.cluster}: {condition(seen, desired)}", *issues])


def warnings(seen: Observation, desired: Desired) -> tuple[str, ...]:
    """What needs attention, but is no reason to change or to refuse anything."""
    late = seen.backups.warnings if seen.backups else ()
    backups = ["\n".join([f"the backups of {desired.cluster} need attention:", *late])] if late else []
    return (*backups, *space.warnings(seen, desired))


def in_words(steps: tuple[Step | str, ...], size: int) -> str:
    """All steps in one line, and how the restarts affect the cluster."""
    if not steps:
        return NOTHING
    line = ", then ".join(map(str, steps))
    return f"{line}; {_effect(size)}" if any(isinstance(step, Roll) and step.restarted for step in steps) else line


def _effect(size: int) -> str:
    quorum = size // 2 + 1
    if size == 1:
        return "the cluster is unavailable while its only member restarts"
    if size - 1 < quorum:
        return (
            f"one member restarts at a time, and the cluster LOSES its quorum ({quorum} of {size}) during each restart"
        )
    return f"one member restarts at a time, and the cluster keeps its quorum ({quorum} of {size})"


def waiting(desired: Desired, names: Sequence[str]) -> str:
    """The message while the change is paused."""
    paused = f"{desired.cluster} is paused: {listed(names)} wait. Check the members that were changed."
    return advised(paused, unpause(desired))


def unpause(desired: Desired) -> Fix:
    """The ways out of a pause."""
    later = f"A value above {desired.pause_after} continues too, and pauses again."
    return (
        way(RemoveKey(key="pause_after"), UP, when="you want to continue", note=later),
        way(RevertKeys(), UP, when="you want to undo the change"),
    )
