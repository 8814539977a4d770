"""Refuses to wait for a member whose disk is too slow for it to become healthy. Pure."""

from etcd_cluster.plan.questions import unhealthy_members
from etcd_cluster.plan.refusals import after_repair
from etcd_cluster.plan.steps import Plan, Refusal, WaitHealthy
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import issue_of
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.past import slow_disk_cause


def unless_disk_blocks(
    planned: Plan | Refusal, observation: Observation, desired: Desired
) -> Plan | Refusal:
    """Return the plan, or a refusal if it starts by waiting for a member with a slow disk."""
    if isinstance(planned, Refusal) or not planned or not isinstance(planned[0], WaitHealthy):
        return planned
    unhealthy = unhealthy_members(observation, desired)
    hosts = [host for host in observation.hosts if host.name in unhealthy]
    causes = {host.name: slow_disk_cause(host, observation) for host in hosts}
    issues = [issue_of(observation[name], cause) for name, cause in causes.items() if cause]
    return after_repair("these members cannot keep up:", issues) if issues else planned
