"""Collects the client problems that no step fixes and that the user must handle. Pure."""

from collections.abc import Container, Iterator

from etcd_cluster.advice.actions import UP, RemoveKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.namespace import key_path
from etcd_cluster.plan.client_hosts.kubeadm_config import config_problems
from etcd_cluster.plan.client_hosts.problems import ClientProblem, manifest_copies, not_working
from etcd_cluster.plan.client_hosts.updates import (
    clients_in_use,
    configured_urls,
    observed_pairs,
    plan_updates,
    why_not_working,
)
from etcd_cluster.plan.questions import restoring_members
from etcd_cluster.state.client_hosts.hosts import client_host_name, uses_this_cluster
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

CHECK_FAILED = "its check failed when a run last tried it"


def client_warnings(observation: Observation, desired: Desired) -> list[ClientProblem]:
    """Return at most one problem per client host, then the problems with kubeadm's ConfigMap."""
    updates = plan_updates(observation, desired, configured_urls(desired))
    problems = updates.problems
    if not desired.adopt and observation.foreign_hosts(desired.token_prefix, desired.known_cluster):
        # The stack learns the CAs of the etcd on its hosts only if `adopt` is set.
        problems = [problem for problem in problems if problem.kind != "foreign"]
    named = {problem.name for problem in problems}
    copies = [
        manifest_copies(target, host)
        for target, host in observed_pairs(observation, desired)
        if host.manifest_copies and host.name not in named
    ]
    named |= {problem.name for problem in copies} | {step.members[0] for step in updates.steps}
    failing = _failing_clients(observation, desired, skipped=named)
    return [*problems, *copies, *failing, *config_problems(observation, desired)]


def _failing_clients(
    observation: Observation, desired: Desired, skipped: Container[str]
) -> Iterator[ClientProblem]:
    """Yield a problem for each client host that is known not to work, except the `skipped` ones.

    Without quorum, or during a restore, the fix for the cluster comes first.
    """
    if not observation.has_quorum or restoring_members(observation):
        return
    for target, host in clients_in_use(observation, desired):
        reason = why_not_working(host) or (CHECK_FAILED if host.has_failed_check else "")
        if host.name in skipped or not reason:
            continue
        problem = not_working(target, reason, desired)
        renew = fix_option(UP, note="It renews the certificate.")
        yield copy_with(problem, fix=(renew,)) if host.has_expired else problem


def switch_reminders(observation: Observation, desired: Desired) -> Iterator[str]:
    """Yield a warning for each client that still has `switch_to` after all its hosts switched."""
    switched = {
        host.name for host in observation.known_client_hosts if uses_this_cluster(host, desired)
    }
    for client in desired.declared:
        names = {client_host_name(client.name, host.name) for host in client.hosts}
        if client.switch_to and names <= switched:
            key = ("clients", client.name, "switch_to")
            problem = (
                f"{key_path(key)} is still set, so the next run would move a host back "
                "that you point at another etcd"
            )
            yield problem_with_fix(problem, [fix_option(RemoveKey(key=key), UP)])
