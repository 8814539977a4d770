"""The state of a cluster and its plan in one line each. Pure."""

from collections.abc import Sequence

from etcd_cluster.operations.plan.refusals import comma_list
from etcd_cluster.operations.plan.steps import Roll, Step
from etcd_cluster.operations.sentences import problem_with_fix
from etcd_cluster.operations.state import space
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import UP, Fix, RemoveKey, RevertKeys, way
from etcd_cluster.operations.state.health import health_issues
from etcd_cluster.operations.state.member_list import with_joined_members, without_members
from etcd_cluster.operations.state.observed import Observation

NOTHING_TO_CHANGE = "nothing to change"


def health_summary(seen: Observation, desired: Desired) -> str:
    """The state of the cluster in one line: number of healthy members, leader, version of etcd."""
    if not any(host.has_member_files for host in seen.hosts):
        return (
            "no cluster was found, but not every host was read"
            if seen.unreachable
            else "no cluster yet"
        )
    learners = sorted(_learners(seen, desired))
    size, issues = _issues(seen, desired)
    leader = next(
        (host.name for host in seen.hosts if host.is_leader and host.entries is not None), None
    )
    versions = sorted({host.status.version for host in seen.hosts if host.status})
    return ", ".join(
        [
            f"{size - len(issues)} of {size} {'voters' if learners else 'members'} healthy",
            *(f"learner {name}" for name in learners),
            f"leader {leader}" if leader else "no leader",
            *([f"etcd {' and '.join(versions)}"] if versions else []),
        ]
    )


def only_voters(seen: Observation, desired: Desired) -> Desired:
    """The desired state without members that have no vote now: learners, and members that `narrowed` leaves out."""
    return (
        without_members(seen, with_joined_members(seen, desired, ""), _learners(seen, desired))
        if seen.entries
        else desired
    )


def _learners(seen: Observation, desired: Desired) -> frozenset[str]:
    urls = {entry.peer_url for entry in seen.entries or () if entry.learner}
    return frozenset(
        target.name for target in desired.members if desired.member(target.name).peer_url in urls
    )


def _issues(seen: Observation, desired: Desired) -> tuple[int, tuple[str, ...]]:
    """The number of voters in the cluster now, and the health issues of the unhealthy ones."""
    if seen.entries is None:
        return len(desired.members), tuple(issue.headline for issue in health_issues(seen, desired))
    urls = {entry.peer_url for entry in seen.entries if not entry.learner}
    there = {
        target.name for target in desired.members if desired.member(target.name).peer_url in urls
    }
    whole = only_voters(seen, desired)
    gone = there - {target.name for target in whole.members}
    return len(there), (
        *(f"{name}: the data are missing" for name in sorted(gone)),
        *(issue.headline for issue in health_issues(seen, whole)),
    )


def describe_cluster(seen: Observation, desired: Desired) -> str:
    """The name of the cluster, its state, and the health issues of its members."""
    alive = any(host.has_member_files for host in seen.hosts)
    learners = _learners(seen, desired)
    issues = (
        *(_issues(seen, desired)[1] if alive else ()),
        *(issue.headline for issue in health_issues(seen, desired) if issue.member in learners),
    )
    return "; ".join([f"{desired.cluster}: {health_summary(seen, desired)}", *issues])


def warnings(seen: Observation, desired: Desired) -> tuple[str, ...]:
    """What needs attention, but is no reason to change or to refuse anything."""
    late = seen.backups.warnings if seen.backups else ()
    backups = (
        ["\n".join([f"the backups of {desired.cluster} need attention:", *late])] if late else []
    )
    return (*backups, *space.space_warnings(seen, desired))


def describe_steps(steps: tuple[Step | str, ...], size: int) -> str:
    """All steps in one line, and how the restarts affect the cluster."""
    if not steps:
        return NOTHING_TO_CHANGE
    line = ", then ".join(map(str, steps))
    return (
        f"{line}; {_effect(size)}"
        if any(isinstance(step, Roll) and step.restarted for step in steps)
        else line
    )


def _effect(size: int) -> str:
    quorum = size // 2 + 1
    if size == 1:
        return "the cluster is unavailable while its only member restarts"
    if size - 1 < quorum:
        return f"one member restarts at a time, and the cluster LOSES its quorum ({quorum} of {size}) during each restart"
    return f"one member restarts at a time, and the cluster keeps its quorum ({quorum} of {size})"


def pause_message(desired: Desired, names: Sequence[str]) -> str:
    """The message while the change is paused."""
    paused = f"{desired.cluster} is paused: {comma_list(names)} wait. Check the members that were changed."
    return problem_with_fix(paused, ways_to_unpause(desired))


def ways_to_unpause(desired: Desired) -> Fix:
    """The ways out of a pause."""
    later = f"A value above {desired.pause_after} continues too, and pauses again."
    return (
        way(RemoveKey(key="pause_after"), UP, when="you want to continue", note=later),
        way(RevertKeys(), UP, when="you want to undo the change"),
    )
