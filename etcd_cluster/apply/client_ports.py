"""Stops a rolling change if a member's client port becomes unreachable.

A health check queries each member from its own host, so it does not notice a blocked port.
"""

from etcd_cluster.observe.links import with_client_ports
from etcd_cluster.plan.findings.refusals import refuse_findings
from etcd_cluster.plan.findings.unchecked import unchecked_findings
from etcd_cluster.plan.maintenance.steps import Defragment, Reboot
from etcd_cluster.plan.steps import Plan, Refusal, Restart, Roll, Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding
from etcd_cluster.state.links import client_port_findings
from etcd_cluster.state.observed import Observation

WORSE = "the state of a host got worse during this run, so no more members are interrupted."


class PortWatch:
    """Detects members whose client port becomes unreachable during a rolling change."""

    def __init__(self, desired: Desired, hosts: Hosts) -> None:
        self._desired = desired
        self._hosts = hosts
        self._sound: set[str] | None = None  # members without a finding at the first check

    async def unless_worse(
        self, planned: Plan | Refusal, observation: Observation
    ) -> Plan | Refusal:
        """Return the plan, or a Refusal if a member's client port was lost during this run.

        The ports are tested only if the plan's next step interrupts a serving member.
        """
        if isinstance(planned, Refusal) or not planned or not _interrupts(planned[0], observation):
            return planned
        if self._sound is None:
            if any(_interrupts(step, observation) for step in planned[1:]):
                faulty = [finding.members for finding in await self._read_findings(observation)]
                self._sound = set(observation.statuses).difference(*faulty)
            return planned
        found = await self._read_findings(observation)
        worse = [finding for finding in found if self._sound.intersection(finding.members)]
        return refuse_findings(WORSE, worse) or planned

    async def _read_findings(self, observation: Observation) -> list[ClusterFinding]:
        members = Observation(hosts=observation.hosts, broken_links=observation.broken_links)
        tried = await with_client_ports(members, self._desired, self._hosts)
        return [*client_port_findings(tried), *unchecked_findings(tried)]


def _interrupts(step: Step, observation: Observation) -> bool:
    """Return whether the step temporarily takes a serving member away from its clients."""
    is_restart = isinstance(step, Roll) and step.restarted
    pauses = is_restart or isinstance(step, Defragment | Reboot | Restart)
    return pauses and any(host.name in step.members for host in observation.hosts_with_quorum)
