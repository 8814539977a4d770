"""`shutdown` stops a member before its machine is deleted; `guard` waits for a member after its machine was created.

Both observe the member's own host first, and the other hosts only if that is not enough.
"""

import json
from collections.abc import Collection
from itertools import count

from etcd_cluster.operations.apply.reconcile import MAX_SURPRISES, SURPRISE_PAUSE
from etcd_cluster.operations.errors import OperationError, ScriptError
from etcd_cluster.operations.observe.cluster import observe, received_mebibytes
from etcd_cluster.operations.observe.wait import wait_until
from etcd_cluster.operations.plan.refusals import FOREIGN
from etcd_cluster.operations.plan.stop import refuse_stop
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh import etcdctl
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired, Record
from etcd_cluster.operations.state.health import HealthIssue, is_down, unreachable_issue
from etcd_cluster.operations.state.member_list import initial_members, listed_entry
from etcd_cluster.operations.state.observed import Observation


class HealthBefore(Record):
    """The state of the cluster when the wait for a machine began."""

    quorum: bool = True
    unhealthy: frozenset[str] = (
        frozenset()
    )  # client URLs of voters; not repaired before the next machine changes


async def stop_member(name: str, desired: Desired, hosts: Hosts) -> None:
    """Returns when the member is stopped or its host is gone; RefusalError if the cluster needs the member."""
    for surprises in count(1):
        try:
            await _shutdown(name, desired, hosts)
        except ScriptError as error:
            if surprises > MAX_SURPRISES or not error.retryable:
                raise
            print_progress(f"{error}; checking the cluster again")
            await hosts.sleep(SURPRISE_PAUSE)
        else:
            return


async def _shutdown(name: str, desired: Desired, hosts: Hosts) -> None:
    if desired.vm_deleted:
        print_progress(f"{name}: its machine does not exist any more, so there is nothing to stop")
        return
    await hosts.lock([name])
    seen = await observe(_only(desired, name), hosts)
    if (
        name in seen.why_unreachable and not desired.target(name).data_volume
    ):  # an existing host is not deleted
        print_progress(
            f"{name}: etcd was not stopped, because the host is unreachable ({seen.why_unreachable[name]})"
        )
        return
    if seen.entries is None and not any(map(is_down, seen.hosts)):
        seen = await observe(_complete(desired), hosts)
    if reason := _not_this_member(name, seen, desired):
        print_progress(reason)
        return
    healthy = await _healthy(seen, desired, hosts)
    if refusal := refuse_stop(name, seen, desired, healthy):
        raise refusal.error()
    if name in seen.why_unreachable:
        why = seen.why_unreachable[name]
        print_progress(
            f"{name}: etcd was not stopped, because the host is unreachable ({why}). The cluster works without {name}"
        )
        return
    await _move_leader(name, seen, desired, hosts, healthy)
    print_progress(f"stop {name}")
    await hosts.run(name, Script("stop"))


def _only(desired: Desired, *names: str) -> Desired:
    return desired.model_copy(update={"members": tuple(desired.target(name) for name in names)})


def _complete(desired: Desired) -> Desired:
    """The desired state with all members; OperationError with the reason if the other members are not known."""
    if desired.export_error:
        raise OperationError(desired.export_error)
    return desired


def _not_this_member(name: str, seen: Observation, desired: Desired) -> str:
    """Why the etcd on the host is not this member; empty if it is."""
    if name in seen.foreign(desired.token_prefix, desired.known_cluster):
        return f"{name} {FOREIGN}"
    url = desired.member(name).peer_url
    entry, host = listed_entry(seen, desired, name), seen.reached.get(name)
    current = (entry and entry.name) or (
        host and host.initial and initial_members(host.initial).get(url)
    )
    if not current or current == name:
        return ""
    return f"{name}: the member at {url} is {current} now, so it was not stopped"


async def _healthy(seen: Observation, desired: Desired, hosts: Hosts) -> frozenset[str]:
    """The client URLs of all healthy members, checked from a member that has quorum."""
    through = next(
        (host.name for host in seen.hosts if host.status and host.entries is not None), None
    )
    if through is None:
        return frozenset()
    healths = await etcdctl.read_health(through, desired.member(through).loopback_client_url, hosts)
    return frozenset(one.client_url for one in healths if one.healthy)


async def _move_leader(
    name: str, seen: Observation, desired: Desired, hosts: Hosts, healthy: frozenset[str]
) -> None:
    """Moves leadership to a healthy voter, if the member is the leader and such a voter exists."""
    member, host = desired.member(name), seen[name]
    new_leaders = [
        e
        for e in host.entries or ()
        if e.client_url in healthy - {member.client_url} and not e.learner
    ]
    if host.is_leader and new_leaders:
        print_progress(f"move leadership from {name} to {new_leaders[0].name}")
        await etcdctl.move_leader(name, member.loopback_client_url, new_leaders[0].id, hosts)


async def wait_for_member(name: str, desired: Desired, hosts: Hosts) -> str:
    """Waits until the member and all members that were healthy before are healthy, then returns the machine as JSON.

    NotHealthyError otherwise. The member on a new machine must have joined the cluster, unless the stack has no cluster
    yet: a bootstrap comes after all guards.
    """
    machine, alone = desired.target(name).host_identity, _only(desired, name)
    awaited = machine != desired.last_machine and bool(_complete(desired).known_cluster)
    before = await _before(name, desired, hosts) if awaited else HealthBefore()
    observed: list[Observation] = []

    async def look() -> tuple[HealthIssue, ...]:
        seen = await observe(alone, hosts)
        observed.append(seen)
        issues = awaited_issues(
            name, seen, desired, await _healthy(seen, desired, hosts), before, awaited=awaited
        )
        return await _with_progress(name, issues, hosts) if name in seen.reached else issues

    # Each stage has its own limit: the machine boots, the files are installed, the member joins.
    await wait_until(look, hosts, desired.limits, "step", limit_per_issue=True)
    print_progress(_result(name, observed[-1]))
    return json.dumps({"host_identity": machine})


async def _with_progress(
    name: str, issues: tuple[HealthIssue, ...], hosts: Hosts
) -> tuple[HealthIssue, ...]:
    """The same issues. That of this member has the size of its data, so the time limit starts again while it grows."""
    if name not in {issue.member for issue in issues}:
        return issues
    size = f"; {await received_mebibytes(name, hosts)} MiB of data"
    return tuple(
        i.model_copy(update={"words": i.words + size}) if i.member == name else i for i in issues
    )


def _result(name: str, seen: Observation) -> str:
    """The progress line after `guard` has waited."""
    host = seen[name]
    if host.status and host.entries is not None:
        return f"{name} and all members that were healthy before are healthy"
    if host.data and not is_down(host):
        return f"{name} runs, but the cluster has no quorum yet"
    return f"{name} has not joined a cluster yet"


async def _before(name: str, desired: Desired, hosts: Hosts) -> HealthBefore:
    """The health of the other members, while the machine of this member boots."""
    others = [target.name for target in desired.members if target.name != name]
    if not others:
        return HealthBefore()
    seen = await observe(_only(desired, *others), hosts)
    healthy = await _healthy(seen, desired, hosts)
    voters = {entry.client_url for entry in seen.entries or () if not entry.learner}
    return HealthBefore(quorum=seen.entries is not None, unhealthy=frozenset(voters - healthy))


def awaited_issues(
    name: str,
    seen: Observation,
    desired: Desired,
    well: Collection[str],
    before: HealthBefore,
    *,
    awaited: bool = True,
) -> tuple[HealthIssue, ...]:
    """The health issues that `guard` waits for. None if the machine has no cluster, and is not `awaited` in one."""
    if name not in seen.reached:
        return (unreachable_issue(seen, desired, desired.target(name)),)
    host = seen[name]
    if host.identity is None and host.entries is None and not awaited:
        return ()
    if host.status is None or host.entries is None:
        # If the cluster had no quorum before, it is enough that this member runs. The next machine brings the next one.
        runs = host.data and not is_down(host)
        issue = HealthIssue(
            member=name,
            words="etcd does not answer, or has no quorum",
            journal=host.journal,
            restarts=host.unit.restarts,
        )
        return () if runs and not before.quorum else (issue,)
    voters, own = (
        {entry.client_url: entry.name for entry in host.entries if not entry.learner},
        desired.member(name),
    )
    if own.client_url not in voters:
        return (HealthIssue(member=name, words="the member is not a voter"),)
    learners = [
        HealthIssue(member=entry.name or entry.peer_url, words="the member is a learner")
        for entry in host.entries
        if entry.learner
    ]
    failing = set(voters) - {*well} - (before.unhealthy - {own.client_url})
    return (
        *learners,
        *(
            HealthIssue(member=voters[url], words="the member is not healthy")
            for url in sorted(failing)
        ),
    )
