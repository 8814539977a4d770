"""Plans the steps from the observed state to the desired state, or refuses. Pure, and total."""

from etcd_cluster.operations.plan import refusals
from etcd_cluster.operations.plan.accounts.order import with_account_steps
from etcd_cluster.operations.plan.adoption.takeover import plan_adoption
from etcd_cluster.operations.plan.bootstrap import finish_bootstrap, plan_bootstrap
from etcd_cluster.operations.plan.client_hosts.order import with_client_steps
from etcd_cluster.operations.plan.client_hosts.passwords import with_passwords_on_hosts
from etcd_cluster.operations.plan.firewall import with_firewall_step
from etcd_cluster.operations.plan.installation import refuse_missing_files
from etcd_cluster.operations.plan.links import unless_links_block
from etcd_cluster.operations.plan.lost_quorum import restore_ways
from etcd_cluster.operations.plan.members.join import refuse_any_change
from etcd_cluster.operations.plan.ownership import refuse_wrong_identity
from etcd_cluster.operations.plan.questions import is_checked, members_with_data
from etcd_cluster.operations.plan.rollout.rollout import plan_rollout
from etcd_cluster.operations.plan.steps import Plan, RecordNewMember, Refusal
from etcd_cluster.operations.plan.unreachable import refuse_unreachable
from etcd_cluster.operations.state.adoption.stages import members_to_take_over
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation


def plan(seen: Observation, desired: Desired) -> Plan | Refusal:
    """All steps in their order; none if the cluster matches the configuration.

    Run only the first step, then plan again.
    """
    return plan_reachable(seen, desired) or refuse_unreachable(seen, desired) or ()


def plan_reachable(seen: Observation, desired: Desired) -> Plan | Refusal:
    """The same, but it has no steps and no refusal if only unreachable hosts are left."""
    planned = unless_links_block(_plan_cluster(seen, desired), seen)
    planned = with_client_steps(planned, seen, desired)
    return with_passwords_on_hosts(with_account_steps(planned, seen, desired), seen, desired)


def plan_until_recorded(seen: Observation, desired: Desired) -> Plan | Refusal:
    """The steps of the members until there is a cluster, whose ID the stack can record."""
    if seen.identities:
        return refuse_any_change(seen, desired) or refuse_wrong_identity(seen, desired) or ()
    return _plan_cluster(seen, desired)


def _plan_cluster(seen: Observation, desired: Desired) -> Plan | Refusal:
    if members_to_take_over(seen, desired):
        return plan_adoption(seen, desired)
    return with_firewall_step(_plan_members(seen, desired), seen, desired)


def _plan_members(seen: Observation, desired: Desired) -> Plan | Refusal:
    names = desired.names
    unchecked = [name for name in names if not is_checked(seen, name)]
    if not names or unchecked:
        return refusals.nothing_to_plan_from(unchecked)
    if refusal := refuse_any_change(seen, desired) or refuse_missing_files(seen, seen.reached):
        return refusal
    if seen.identities:
        return plan_rollout(seen, desired)
    if desired.known_cluster:
        return _plan_without_identities(seen, desired)
    if members_with_data(seen):
        return finish_bootstrap(seen, desired)
    return plan_bootstrap(seen, desired)


def _plan_without_identities(seen: Observation, desired: Desired) -> Plan | Refusal:
    """The stack knows its cluster from the first recorded member on, and that one can be lost."""
    for host in seen.hosts_with_quorum:
        if host.token and host.status and host.status.cluster_id == desired.known_cluster:
            return (RecordNewMember(members=(host.name,)),)
    lost = refusals.cluster_lost(desired.known_cluster, desired.names, restore_ways(seen, desired))
    return refuse_unreachable(seen, desired) or lost
