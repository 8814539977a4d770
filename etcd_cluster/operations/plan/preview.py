"""Describes a running cluster before a change: its state, and the plan or the refusal. Pure."""

from collections.abc import Collection, Iterable

from etcd_cluster.operations.plan.blocked import refuse_replacements
from etcd_cluster.operations.plan.lost_quorum import issues_blocking_quorum, ways_while_unreachable
from etcd_cluster.operations.plan.ownership import refuse_foreign
from etcd_cluster.operations.plan.planner import plan
from etcd_cluster.operations.plan.restore.planner import refuse_during_restore
from etcd_cluster.operations.plan.steps import Pause, Plan, Refusal, RemoveMember, Roll, Step
from etcd_cluster.operations.plan.summary import describe_cluster, describe_steps, ways_to_unpause
from etcd_cluster.operations.sentences import problem_with_fix
from etcd_cluster.operations.state.causes import known_cause
from etcd_cluster.operations.state.desired import Desired, Record
from etcd_cluster.operations.state.fixes import UP, Fix, way
from etcd_cluster.operations.state.health import HealthIssue, health_issues, repair_action
from etcd_cluster.operations.state.member_list import listed_entry, matches_entry
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.unreachable import replace_lost_fix, unreachable_fix


class Preview(Record):
    """The state of the cluster as text, and one of the other three texts."""

    state: str
    steps: str = ""  # in their order, or "nothing to change"
    refusal: str = ""
    blind: str = ""  # the unreachable hosts, because of which there is no plan
    advice: str = (
        ""  # the fix as text, if `refusal` does not have it, and `pulumi up` alone is not enough
    )
    fix: Fix = ()  # what to do now; none if the cluster matches the configuration


def preview(
    seen: Observation,
    desired: Desired,
    recreated: Collection[str] = (),
    joining: Collection[str] = (),
) -> Preview:
    """The preview. Pulumi creates the machines of the `recreated` members, so these machines need not answer.

    The `joining` members join. If they are members already, they leave first.
    """
    absent = {target.name for target in desired.members if target.name not in seen.reached}
    alive = any(host.has_member_files for host in seen.hosts)
    state = describe_cluster(seen, desired)
    if unreachable := sorted(absent - set(recreated)):
        fix = (
            ways_while_unreachable(seen, desired, unreachable)
            if alive
            else unreachable_fix(seen, desired, unreachable)
        )
        if seen.hosts and not alive and not desired.known_cluster:
            fix += replace_lost_fix(desired, unreachable)
        if restoring := refuse_during_restore(
            seen, desired
        ):  # `pulumi up` replaces no host before the restore has ended
            fix = restoring.fix
        blind = "; ".join(
            f"{name}: {seen.why_unreachable.get(name, 'not checked')}" for name in unreachable
        )
        return Preview(
            state=state,
            blind=blind,
            advice=problem_with_fix(_fixes(issues_blocking_quorum(seen, desired)), fix),
            fix=fix,
        )
    if recreated and not alive and desired.known_cluster:
        return Preview(state=state, blind=seen.unreachable_text or "their machines are recreated")
    if recreated and not alive:
        return Preview(
            state=state,
            steps=f"bootstrap the cluster when the machines of {', '.join(sorted(recreated))} are created",
        )
    there = desired.model_copy(
        update={"members": tuple(w for w in desired.members if w.name not in absent)}
    )
    refusal = refuse_foreign(seen, desired) or refuse_replacements(
        seen, desired, recreated, joining
    )
    steps = refusal or _plan_after(_without_causes(seen, joining), there, joining)
    if isinstance(steps, Refusal):
        return Preview(state=state, refusal=steps.words, fix=steps.fix)
    # Replacing the machine of a member does what the plan would do for this member.
    moved = _moved(seen, desired, joining)
    steps = tuple(step for step in steps if not _concerns(step, desired, recreated, moved))
    words = describe_steps(
        (*_made(seen, desired, recreated, joining), *steps), len(desired.members)
    )
    if issues := _need_a_person(seen, desired, {*recreated, *joining}):
        return Preview(
            state=state,
            steps=words,
            advice=_fixes(issues).rstrip(),
            fix=(way(repair_action(issues)),),
        )
    return Preview(state=state, steps=words, fix=_go_on(steps, desired))


def _need_a_person(
    seen: Observation, desired: Desired, renewed: Collection[str]
) -> list[HealthIssue]:
    """The members that no step can start: their hosts have a known fault, or etcd ends again and again."""
    faulty = {
        host.name for host in seen.hosts if known_cause(host, seen) or host.unit.has_failed
    } - set(renewed)
    return [issue for issue in health_issues(seen, desired) if issue.member in faulty and issue.fix]


def _fixes(issues: Iterable[HealthIssue]) -> str:
    """A line for each way. The state has the problems."""
    return "".join(f"{issue.member}: {one}\n" for issue in issues for one in issue.fix)


def _go_on(steps: Plan, desired: Desired) -> Fix:
    if steps and isinstance(steps[0], Pause):
        return ways_to_unpause(desired)
    return (way(UP),) if steps else ()


def _plan_after(seen: Observation, desired: Desired, joining: Collection[str]) -> Plan | Refusal:
    """The plan. A member that is down and joins again is no reason for a refusal: Pulumi replaces it before."""
    steps = plan(seen, desired)
    down = [
        host for host in seen.hosts if host.name in joining and host.data and host.status is None
    ]
    if not down or seen.entries is None or not isinstance(steps, Refusal):
        return steps
    return plan(seen.since(*(host.model_copy(update={"data": False}) for host in down)), desired)


def _without_causes(seen: Observation, joining: Collection[str]) -> Observation:
    """What the plan sees. A member that joins again gets new data first, so its former errors do not count."""
    renewed = [
        host.model_copy(update={"journal": ""}) for host in seen.hosts if host.name in joining
    ]
    return Observation(hosts=seen.since(*renewed).hosts, failed=seen.failed)


def _made(
    seen: Observation, desired: Desired, recreated: Collection[str], joining: Collection[str]
) -> tuple[str, ...]:
    """What Pulumi does before the plan starts, one member at a time."""
    found = [
        f"{name} leaves its former host" for name in sorted(_moved(seen, desired, joining).values())
    ]
    for name in sorted({*recreated, *joining}):
        entry = listed_entry(seen, desired, name)
        if name in recreated:
            again = "is replaced when" if name in joining else "stops, and starts again when"
            newcomer = name in joining and not entry
            found.append(f"{name} {'joins when' if newcomer else again} its machine is created")
        elif entry and name in seen.reached and matches_entry(seen[name], entry):
            found.append(f"{name} leaves, and joins again without data")
    return tuple(found)


def _moved(seen: Observation, desired: Desired, joining: Collection[str]) -> dict[str, str]:
    """The members that move to another host and keep their name, by their former peer URL."""
    there = {entry.peer_url: entry.name for entry in seen.entries or () if entry.name in joining}
    return {url: name for url, name in there.items() if url != desired.member(name).peer_url}


def _concerns(step: Step, desired: Desired, names: Collection[str], left: Collection[str]) -> bool:
    if isinstance(step, RemoveMember):
        return step.peer_url in {*left, *(desired.member(name).peer_url for name in names)}
    return isinstance(step, Roll) and step.members[0] in names
