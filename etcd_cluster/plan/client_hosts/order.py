"""Orders the steps on client hosts relative to the steps on members. Pure.

Client steps come last, so that no client delays a repair and client checks see the changed cluster.
They come earlier only if a member step would lock a client out.
"""

from collections.abc import Callable, Collection, Sequence

from etcd_cluster.plan.client_hosts.kubeadm_config import plan_kubeadm_configs
from etcd_cluster.plan.client_hosts.problems import (
    ClientProblem,
    refuse_lock_out,
    refuse_lost_names,
)
from etcd_cluster.plan.client_hosts.restore import plan_start
from etcd_cluster.plan.client_hosts.updates import (
    configured_urls,
    observed_pairs,
    plan_updates,
    renewal_step,
)
from etcd_cluster.plan.questions import outdated_members, voting_entries
from etcd_cluster.plan.steps import (
    Downgrade,
    MoveLeader,
    Plan,
    Refusal,
    RemoveMember,
    Roll,
    Step,
)
from etcd_cluster.plan.unreachable import refuse_unreachable
from etcd_cluster.state.adoption.stages import members_to_take_over
from etcd_cluster.state.client_hosts.endpoints import (
    ending_endpoints,
    endpoints_of,
    has_ending_names,
    host_in,
    named_endpoints,
    with_next_names,
)
from etcd_cluster.state.client_hosts.hosts import (
    ENDPOINTS,
    changed_texts,
    client_targets,
    has_other_password,
    with_only_endpoints,
)
from etcd_cluster.state.client_hosts.texts import CA
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_list import find_entry
from etcd_cluster.state.observed import Entry, Observation


def with_client_steps(
    planned: Plan | Refusal, observation: Observation, desired: Desired
) -> Plan | Refusal:
    """Return the plan with the steps that update client hosts added, or a refusal.

    If `planned` is a refusal only because members are unreachable, and client certificates are due
    for renewal, return the renewal steps instead of that refusal.
    """
    if not observed_pairs(observation, desired):
        return planned
    if isinstance(planned, Refusal):
        return _plan_renewals(planned, observation, desired) or planned
    steps = _with_host_steps(planned, observation, desired)
    if isinstance(steps, Refusal):
        return steps
    return (*steps, *plan_kubeadm_configs(observation, desired))


def _with_host_steps(planned: Plan, observation: Observation, desired: Desired) -> Plan | Refusal:
    change = first_place(planned, is_change)
    leaving = _serving_entries(planned[:change], observation, desired)
    if leaving:
        return _with_steps_before_removal(planned, leaving, observation, desired)
    steps = _client_steps(observation, desired, configured_urls(desired))
    if desired.revokes_clients or members_to_take_over(observation, desired):
        return (*planned, *steps)  # before that, members do not accept the files
    if change < len(planned) and (refusal := _refuse_lost_names(observation, desired)):
        return planned[:change] or refusal
    urgent = _unable_to_reconnect(observation, desired) | _with_dead_password(observation, desired)
    first, _ = _split_steps(steps, urgent | _with_ending_names(observation, desired), desired)
    changed = {name for step in planned for name in step.members}
    if (expected := with_next_names(observation, desired, changed)) is not observation:
        steps = _client_steps(expected, desired, configured_urls(desired))
    last = [step for step in steps if step not in first]
    return (*planned[:change], *first, *planned[change:], *last)


def with_endpoint_steps(
    planned: Plan | Refusal, observation: Observation, desired: Desired
) -> Plan | Refusal:
    """Prepend steps that drop the members that the plan removes from all client endpoints.

    Return a refusal instead if a client that cannot be updated would lose its last endpoint. In a
    revocation, clients wait for the rollout: members on new machines reject their present files.
    """
    if desired.revokes_clients:
        return planned
    if isinstance(planned, Refusal) or not (
        leaving := _serving_entries(planned, observation, desired)
    ):
        return planned
    staying = [entry for entry in voting_entries(observation.member_list) if entry not in leaving]
    endpoints = [entry.client_url for entry in sorted(staying, key=lambda entry: entry.name)]
    updates = plan_updates(observation, with_only_endpoints(desired), endpoints)
    if refusal := _refuse_removal(leaving, endpoints, updates.problems, observation, desired):
        return refusal
    users = _users_of(leaving, observation, desired)
    return (*(step for step in updates.steps if step.members[0] in users), *planned)


def plan_plain_endpoints(observation: Observation, desired: Desired) -> Plan:
    """Plan to update the endpoints file of clients other than kubeadm's API servers."""
    updates = plan_updates(observation, with_only_endpoints(desired), configured_urls(desired))
    return tuple(step for step in updates.steps if ENDPOINTS in step.files)


def client_problems(observation: Observation, desired: Desired) -> list[ClientProblem]:
    """Return a problem for each client host that a run cannot bring fully up to date."""
    return plan_updates(observation, desired, configured_urls(desired)).problems


def hosts_without_files(observation: Observation, desired: Desired) -> list[ClientProblem]:
    """Return the problems of client hosts that could not get their new certificate files.

    Removing the previous CA may lock these hosts out.
    """
    lacking = {
        host.name
        for target, host in observed_pairs(observation, desired)
        if changed_texts(host, target) or host.is_unchecked
    }
    waiting = [
        problem for problem in client_problems(observation, desired) if problem.kind == "waits"
    ]
    return [problem for problem in waiting if problem.name in lacking]


def _client_steps(observation: Observation, desired: Desired, endpoints: Sequence[str]) -> Plan:
    return (
        *plan_start(observation, desired, endpoints),
        *plan_updates(observation, desired, endpoints).steps,
    )


def _unable_to_reconnect(observation: Observation, desired: Desired) -> set[str]:
    """Return the client hosts whose CA bundle or expired certificate fails after a restart."""
    pairs = observed_pairs(observation, desired)
    return {
        host.name
        for target, host in pairs
        if host.has_expired or (host.authorities and CA in changed_texts(host, target))
    }


def _with_dead_password(observation: Observation, desired: Desired) -> set[str]:
    """Return the client hosts that still have an old password, while etcd has the new one."""
    observed = observation.authentication
    if observed is None or not (observed.is_enabled and observed.has_gateway):
        return set()
    return {
        host.name
        for target, host in observed_pairs(observation, desired)
        if has_other_password(host, target) and target.client.name not in observed.wrong_passwords
    }


def _with_ending_names(observation: Observation, desired: Desired) -> set[str]:
    """Return the client hosts that may use a DNS name that a member's certificate will lose.

    After an unfinished change, a client can still use the endpoints of its previous files.
    """
    if not has_ending_names(observation, desired):
        return set()
    return {
        host.name
        for host in observation.known_client_hosts
        if host.is_unchecked or ending_endpoints(host.endpoints, observation, desired)
    }


def _refuse_lost_names(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if members' new certificates lack all DNS names that a client host uses.

    The client could no longer connect. Only client hosts whose endpoints cannot be updated in this
    run are checked.
    """
    for problem in client_problems(observation, desired):
        known = _last_endpoints(problem.name, observation, desired)
        ending = ending_endpoints(known, observation, desired)
        if ending and len(ending) == len(known) and problem.kind != "foreign":
            return refuse_lost_names([*map(host_in, ending)], problem)
    return None


def _users_of(entries: Sequence[Entry], observation: Observation, desired: Desired) -> set[str]:
    """Return the client hosts that have these members as endpoints, or may after a rollback."""
    urls = {url for entry in entries for url in endpoints_of(entry, observation, desired)}
    return {
        host.name
        for host in observation.known_client_hosts
        if host.is_unchecked or not urls.isdisjoint(host.endpoints)
    }


def _split_steps(steps: Plan, urgent: Collection[str], desired: Desired) -> tuple[Plan, Plan]:
    """Split `steps` into those of clients that have a host in `urgent`, and all others.

    All steps of one client stay in the same group and keep their order. For Kubernetes, that order
    keeps one API server ready at all times.
    """
    clients = {name: target.client.name for name, target in client_targets(desired).items()}
    urgent_clients = {clients.get(name) for name in urgent}
    first = tuple(step for step in steps if clients[step.members[0]] in urgent_clients)
    return first, tuple(step for step in steps if step not in first)


def first_place(planned: Plan, is_wanted: Callable[[Step], bool]) -> int:
    """Return the index of the first matching step, or the length of the plan."""
    return next((place for place, step in enumerate(planned) if is_wanted(step)), len(planned))


def is_change(step: Step) -> bool:
    """Return whether the step is part of a rollout to healthy members, rather than a repair."""
    if isinstance(step, Roll):
        return not step.reason
    return isinstance(step, MoveLeader | Downgrade)


def _with_steps_before_removal(
    planned: Plan, leaving: Sequence[Entry], observation: Observation, desired: Desired
) -> Plan | Refusal:
    urls = {entry.peer_url for entry in leaving}
    place = first_place(planned, lambda one: isinstance(one, RemoveMember) and one.peer_url in urls)
    # A member that is rebuilt stays in the configuration.
    endpoints = [url for url in configured_urls(desired) if url != leaving[0].client_url]
    if place == 0:  # a new member whose host is unreachable has not joined
        voting = {entry.client_url for entry in voting_entries(observation.member_list)}
        endpoints = [url for url in endpoints if url in voting]
    rejects_new_files = desired.revokes_clients and outdated_members(observation, desired)
    usable = with_only_endpoints(desired) if rejects_new_files else desired
    problems = plan_updates(observation, usable, endpoints).problems
    if refusal := _refuse_removal(leaving, endpoints, problems, observation, desired):
        return planned[:place] or refusal
    steps = _client_steps(observation, usable, endpoints) if endpoints else ()
    first, last = _split_steps(steps, _users_of(leaving, observation, desired), desired)
    return (*planned[:place], *first, *planned[place:], *last)


def _serving_entries(planned: Plan, observation: Observation, desired: Desired) -> list[Entry]:
    """Return the members that the plan removes while they are still serving clients."""
    if not observation.known_client_hosts or any(
        status.errors for status in observation.statuses.values()
    ):
        return []
    removals = [step for step in planned if isinstance(step, RemoveMember)]
    entries = filter(
        None, (find_entry(observation.member_list, step.peer_url) for step in removals)
    )
    return [entry for entry in entries if is_serving(entry, observation, desired)]


def is_serving(entry: Entry, observation: Observation, desired: Desired) -> bool:
    """Return whether this member is a voter that responds to clients."""
    if entry.learner:
        return False
    if entry.peer_url not in {member.peer_url for member in desired.voters}:
        return entry.peer_url not in observation.failed
    return any(
        host.status and host.status.member_id == entry.id for host in observation.hosts if host.data
    )


def _refuse_removal(
    leaving: Sequence[Entry],
    staying: Collection[str],
    problems: Sequence[ClientProblem],
    observation: Observation,
    desired: Desired,
) -> Refusal | None:
    """Return a refusal if removing `leaving` would leave a client host with no working endpoint."""
    if desired.revokes_clients:
        return None
    for problem in problems:
        known = set(_last_endpoints(problem.name, observation, desired))
        needed = [
            entry.name for entry in leaving if known & endpoints_of(entry, observation, desired)
        ]
        working = {*staying, *named_endpoints(staying, known, observation, desired)}
        if needed and known.isdisjoint(working) and problem.kind != "foreign":
            return refuse_lock_out(needed, problem)
    return None


def _last_endpoints(name: str, observation: Observation, desired: Desired) -> tuple[str, ...]:
    [host] = [host for host in observation.known_client_hosts if host.name == name]
    last = client_targets(desired)[name].last_delivered(desired)
    return last.endpoints if host.unreachable and last else host.endpoints


def _plan_renewals(refusal: Refusal, observation: Observation, desired: Desired) -> Plan:
    """Plan client certificate renewals if `refusal` is only about unreachable members, else ()."""
    if (
        not observation.has_quorum
        or desired.revokes_clients
        or members_to_take_over(observation, desired)
    ):
        return ()
    unreachable = refuse_unreachable(observation, desired)
    if unreachable is None or refusal.fix != unreachable.fix:
        return ()
    steps = (
        renewal_step(target, host, desired)
        for target, host in observed_pairs(observation, desired)
        if CA not in changed_texts(host, target)
    )
    return tuple(filter(None, steps))
