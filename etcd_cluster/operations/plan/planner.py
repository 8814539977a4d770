"""Plans the steps from the observed state to the desired state, or refuses. Pure, and total."""

from etcd_cluster.operations.plan import refusals, rollout
from etcd_cluster.operations.plan.bootstrap import finish_bootstrap, plan_bootstrap
from etcd_cluster.operations.plan.firewall import with_firewall_step
from etcd_cluster.operations.plan.installation import refuse_missing_files
from etcd_cluster.operations.plan.lost_quorum import refuse_unreachable, restore_ways
from etcd_cluster.operations.plan.ownership import refuse_hosts
from etcd_cluster.operations.plan.restore.planner import refuse_during_restore
from etcd_cluster.operations.plan.steps import Plan, Refusal
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation


def plan(seen: Observation, desired: Desired) -> Plan | Refusal:
    """All steps in their order; none if the cluster matches the configuration. Run only the first, then plan again."""
    return with_firewall_step(_plan(seen, desired), seen, desired)


def _plan(seen: Observation, desired: Desired) -> Plan | Refusal:
    unseen = [
        target.name
        for target in desired.members
        if target.name not in seen.reached and target.name not in seen.why_unreachable
    ]
    if not desired.members or unseen:
        return refusals.nothing_to_plan_from(unseen)
    if (
        refusal := refuse_during_restore(seen, desired)
        or refuse_hosts(seen, desired)
        or refuse_missing_files(seen, seen.reached)
    ):
        return refusal
    if any(host.identity for host in seen.hosts):
        return rollout.plan_rollout(seen, desired)
    if desired.known_cluster:
        names = (target.name for target in desired.members)
        lost = refusals.cluster_lost(desired.known_cluster, names, restore_ways(seen, desired))
        return refuse_unreachable(seen, desired) or lost
    if any(host.data for host in seen.hosts):
        return finish_bootstrap(seen, desired)
    return plan_bootstrap(seen, desired)
