"""The preflight of a walk. Simulated hosts pass every check, so it finds only unreachable hosts."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.preflight.evaluate import all_findings, blocking_errors, preflight_refusal
from etcd_cluster.preflight.facts import GatheredFacts
from etcd_cluster.preflight.gather import _unreachable_host
from etcd_cluster.state.desired import Desired
from tests.helpers.host_facts import facts, look
from tests.walk.hosts import Connections, Run


def run_preflight(run: Run, desired: Desired, member: str) -> None:
    """RefusalError if an unreachable host stops the first run of this member."""
    gathered = _gather(run, desired)
    if not gathered.unreachable:
        return
    existing = tuple(one.name for one in desired.members if not one.data_volume)
    all_existing = copy_with(desired.preflight, existing=existing)
    desired = copy_with(desired, preflight=all_existing)
    findings = all_findings(desired, copy_with(gathered, hosts={}))
    if blocking_errors(findings, desired, gathered, {member}):
        raise preflight_refusal(findings, desired, gathered, member)


def _gather(run: Run, desired: Desired) -> GatheredFacts:
    connections = Connections(run, desired.members)
    hosts, unreachable = {}, {}
    for name in connections.names:
        machine = run.world.machines[name]
        if error := connections.obstacle(name):
            unreachable[name] = _unreachable_host(error)
        else:
            hosts[name] = facts(name, "mark identity.json" * bool(machine.identity), "ours 1" * bool(machine.running))
    return copy_with(look(), gathered_by="", hosts=hosts, unreachable=unreachable)
