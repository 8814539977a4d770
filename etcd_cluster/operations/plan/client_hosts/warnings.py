"""What a person must do for clients, because no step does it. Pure."""

from etcd_cluster.operations.plan.client_hosts.kubeadm_config import config_problems
from etcd_cluster.operations.plan.client_hosts.order import client_problems
from etcd_cluster.operations.plan.client_hosts.problems import ClientProblem, manifest_copies
from etcd_cluster.operations.plan.client_hosts.updates import observed_pairs
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation


def client_warnings(seen: Observation, desired: Desired) -> list[ClientProblem]:
    """At most one for each host, and then those about kubeadm's ConfigMap."""
    problems = client_problems(seen, desired)
    if not desired.adopt and seen.foreign_hosts(desired.token_prefix, desired.known_cluster):
        # The stack learns the authorities of the etcd on its hosts only with `adopt`.
        problems = [problem for problem in problems if problem.kind != "foreign"]
    named = {problem.name for problem in problems}
    copies = [
        manifest_copies(target, host)
        for target, host in observed_pairs(seen, desired)
        if host.manifest_copies and host.name not in named
    ]
    return [*problems, *copies, *config_problems(seen, desired)]
