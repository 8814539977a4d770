"""Reports the files that were changed by hand, before a run starts etcd on their host."""

from etcd_cluster.apply.step import starts_etcd
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.inspection import inspect_hosts
from etcd_cluster.plan.maintenance.steps import Reboot
from etcd_cluster.plan.steps import Plan
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


class EditNotice:
    """Inspects each host once per run, as soon as the plan contains a start of its member."""

    def __init__(self, desired: Desired, hosts: Hosts) -> None:
        self._desired = desired
        self._hosts = hosts
        self._seen: set[str] = set()

    async def announce(self, steps: Plan, observation: Observation) -> None:
        """Print a warning for each member that `steps` start, if its host has changed files."""
        starts = [step for step in steps if starts_etcd(step) or isinstance(step, Reboot)]
        names = {name for step in starts for name in step.members} - self._seen
        self._seen |= names
        installed = [host.name for host in observation.hosts if host.name in names and host.current]
        inspections = await inspect_hosts(installed, self._desired, self._hosts, whole=False)
        for name, inspection in inspections.items():
            warning = f"warning: this run starts etcd on {name}, whose files were"
            if inspection.problem:
                print_progress(f"{warning} not checked: {inspection.problem}")
            elif files := (*inspection.changed, *inspection.other_edits):
                print_progress(f"{warning} changed on the host: {', '.join(files)}")
