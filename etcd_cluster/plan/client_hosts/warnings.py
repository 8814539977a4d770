"""Collects the client problems that no step fixes and that the user must handle. Pure."""

from etcd_cluster.plan.client_hosts.kubeadm_config import config_problems
from etcd_cluster.plan.client_hosts.order import client_problems
from etcd_cluster.plan.client_hosts.problems import ClientProblem, manifest_copies
from etcd_cluster.plan.client_hosts.updates import observed_pairs
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


def client_warnings(observation: Observation, desired: Desired) -> list[ClientProblem]:
    """Return at most one problem per client host, then the problems with kubeadm's ConfigMap."""
    problems = client_problems(observation, desired)
    if not desired.adopt and observation.foreign_hosts(desired.token_prefix, desired.known_cluster):
        # The stack learns the CAs of the etcd on its hosts only if `adopt` is set.
        problems = [problem for problem in problems if problem.kind != "foreign"]
    named = {problem.name for problem in problems}
    copies = [
        manifest_copies(target, host)
        for target, host in observed_pairs(observation, desired)
        if host.manifest_copies and host.name not in named
    ]
    return [*problems, *copies, *config_problems(observation, desired)]
