"""Closes the watches of clients that lose access, with a rolling restart. Pure.

etcd checks permissions only when a watch is created, and has no request that ends the watches of a
user. After a revocation, nothing in etcd shows that it has happened. So the hosts record the need
to restart before the revocation, and keep each member in that record until it has restarted.
"""

from collections.abc import Collection, Iterator

from etcd_cluster.advice.actions import UP, Command
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.accounts.steps import (
    ChangePassword,
    EnableAuthentication,
    RecreateUser,
    TakeRights,
)
from etcd_cluster.plan.client_hosts.order import first_place
from etcd_cluster.plan.links import unless_links_block
from etcd_cluster.plan.refusals import comma_list
from etcd_cluster.plan.rollout.restarts import due_restarts, may_interrupt_one, one_at_a_time
from etcd_cluster.plan.steps import (
    Bootstrap,
    Plan,
    PostponeRestarts,
    RecordRestarts,
    Refusal,
    Restart,
    Step,
)
from etcd_cluster.plan.unreachable import ALLOW_INTERRUPTION, refuse_unreachable
from etcd_cluster.state.client_hosts.hosts import uses_this_cluster
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding
from etcd_cluster.state.observed import Observation

REASON = "to close open watches"
FIRST_REVISION = 1  # of an etcd in which no key was ever written


def with_restarts(
    planned: Plan | Refusal, observation: Observation, desired: Desired
) -> Plan | Refusal:
    """Return the plan with the restarts that its revocations, or earlier ones, require.

    A revocation never waits for them: if they are impossible, the refusal comes after it.
    """
    if isinstance(planned, Refusal) or any(isinstance(step, Bootstrap) for step in planned):
        return planned
    due = due_restarts(observation, desired)
    if any(map(_leaves_watches, planned)) and not is_unused(observation, desired):
        due = set(desired.names)
        if not all(due.issubset(host.restarts_due) for host in observation.hosts):
            first = first_place(planned, _may_revoke)
            record = RecordRestarts(members=tuple(sorted(due)))
            planned = (*planned[:first], record, *planned[first:])
    if not due:
        return planned
    steps = (*planned, *_plan_restarts(due, observation, desired))
    if steps and isinstance(steps[0], PostponeRestarts):
        return _refuse_restarts(due, observation, desired) or steps
    return steps if planned else unless_links_block(steps, observation)


def is_unused(observation: Observation, desired: Desired) -> bool:
    """Return whether the cluster is so new that no client can have connected to it.

    The stack hands out client files after its first rollout, except to the clients' hosts.
    """
    # With client hosts, the stack knows the cluster's ID before that rollout.
    is_first_rollout = not desired.known_cluster or (desired.declared and not desired.was_applied)
    has_keys = any(status.revision > FIRST_REVISION for status in observation.statuses.values())
    if desired.adopt or has_keys or not is_first_rollout:
        return False
    hosts = observation.known_client_hosts
    return not any(host.unreachable or uses_this_cluster(host, desired) for host in hosts)


def watch_findings(observation: Observation, desired: Desired) -> Iterator[ClusterFinding]:
    """Yield a finding if members have not restarted since a client lost access."""
    if due := due_restarts(observation, desired):
        yield ClusterFinding(kind="open_watches", message=_problem(due), fix=(fix_option(UP),))


def _leaves_watches(step: Step) -> bool:
    """Return whether a watch that is open during this step can be one that etcd then denies."""
    if isinstance(step, TakeRights):
        return step.ends_reading
    return isinstance(step, EnableAuthentication | ChangePassword)


def _may_revoke(step: Step) -> bool:
    # A recreated user loses its other roles, so the next plan no longer has their revocation.
    return _leaves_watches(step) or isinstance(step, RecreateUser)


def _plan_restarts(due: set[str], observation: Observation, desired: Desired) -> Plan:
    possible = (
        due & observation.reached.keys() if may_interrupt_one(observation, desired) else set()
    )
    restarts = one_at_a_time(Restart, possible, observation, reason=REASON)
    if observation.unreachable and (others := due - possible):
        return (*restarts, PostponeRestarts(members=tuple(sorted(others)), reason=REASON))
    return restarts


def _refuse_restarts(due: set[str], observation: Observation, desired: Desired) -> Refusal | None:
    """Return the refusal for restarts that wait for an unreachable host."""
    refusal = refuse_unreachable(observation, desired)
    if refusal is None:
        return None
    fix = refusal.fix
    if reachable := due & observation.reached.keys():
        at_once = fix_option(
            Command(arguments=("converge", ALLOW_INTERRUPTION), stack=desired.stack),
            when=f"the watches at {comma_list(reachable)} must end before that",
            note="The cluster has no quorum during each restart.",
        )
        fix = (*fix, at_once)
    problem = f"{_problem(due)}. That has to wait, because {refusal.problem}"
    return copy_with(refusal, problem=problem, fix=fix)


def _problem(due: Collection[str]) -> str:
    return (
        "a client that has lost access can still receive values through an open watch, "
        f"until these members have restarted: {comma_list(due)}"
    )
