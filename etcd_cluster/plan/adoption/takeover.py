"""Plans the takeover of a running cluster that this stack did not bootstrap. Pure.

Every observation has a result. A takeover first records its stage on the host, and the next run
finishes a `begun` or `returning` stage before anything else. The token of an adopted cluster
contains `-adopted-`, so that the former stack does not accept the cluster by its ID. Former private
keys never leave their host.
"""

from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.plan.adoption.refusals import refuse_release, takeover_refusals
from etcd_cluster.plan.adoption.steps import GiveBack, TakeOver, UpdatePeerUrls
from etcd_cluster.plan.installation import refuse_missing_files
from etcd_cluster.plan.rollout.rollout import plan_leader_move, restart_order
from etcd_cluster.plan.steps import Plan, Refusal, Step, UpdateFirewall
from etcd_cluster.state.adoption.former_etcd import FormerEtcd
from etcd_cluster.state.adoption.stages import (
    former_etcds,
    is_former_running,
    members_to_take_over,
    unfinished_takeover,
)
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

INTERRUPTED = "its takeover was interrupted"


def plan_adoption(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Plan to take over the members of an existing cluster that are not adopted yet, or refuse."""
    if unfinished := _plan_unfinished(observation, desired):
        return unfinished
    if refusals := takeover_refusals(observation, desired):
        return refusals[0]
    if refusal := refuse_missing_files(observation, observation.reached):
        return refusal
    order = restart_order(observation, members_to_take_over(observation, desired), unhealthy=())
    steps = _plan_peer_urls(observation, desired)
    for name in order:
        former = observation[name].former
        is_final = name == order[-1] and former is not None and _changes_minor(former, desired)
        is_first = len(order) == len(desired.members) and name == order[0]
        steps += plan_leader_move(observation, name, unhealthy=())
        steps.append(
            TakeOver(
                members=(name,),
                reason="this cannot be undone" if is_final else "",
                after_snapshot=is_first or is_final,
                is_final=is_final,
            )
        )
    return (*steps, UpdateFirewall(members=desired.names))


def refusals_before_installation(observation: Observation, desired: Desired) -> list[Refusal]:
    """Return the reasons to refuse an adoption that are known before etcd is installed."""
    if not members_to_take_over(observation, desired):
        return []
    if unfinished := _plan_unfinished(observation, desired):
        return [unfinished] if isinstance(unfinished, Refusal) else []
    return takeover_refusals(observation, desired)


def _plan_peer_urls(observation: Observation, desired: Desired) -> list[Step]:
    names = {
        name
        for former in former_etcds(observation).values()
        for name, peer_urls, _ in former.members
        if peer_urls != desired.member(name).peer_url
    }
    return [UpdatePeerUrls(members=tuple(sorted(names)))] if names else []


def _plan_unfinished(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Plan to finish or revert the interrupted adoption of a member; () if there is none.

    The cluster need not be healthy, because this plan stops no member that is voting.
    """
    for host in observation.hosts:
        takeover = unfinished_takeover(host, desired)
        if takeover is None or takeover.former is None:
            continue
        if takeover.stage == "returning" or is_former_running(host, takeover.former):
            return (GiveBack(members=(host.name,), reason=INTERRUPTED),)
        if host.status is None and (
            refusal := refuse_release(desired, {host.name: takeover.former})
        ):
            return refusal
        is_last = members_to_take_over(observation, desired) == (host.name,)
        is_final = is_last and _changes_minor(takeover.former, desired)
        return (TakeOver(members=(host.name,), reason=INTERRUPTED, is_final=is_final),)
    return ()


def _changes_minor(former: FormerEtcd, desired: Desired) -> bool:
    return minor_version(former.version) != minor_version(desired.version)
