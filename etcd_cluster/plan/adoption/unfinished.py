"""Refuses other changes while a stack has adopted only a part of a cluster. Pure."""

from etcd_cluster.advice.actions import DESTROY, UP, OnHost
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.etcd import paths
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.adoption.stages import former_etcds, own_takeover, unfinished_takeover
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

GIVE_BACK = f"bash {paths.ROOT}/former/give-back"


def adopted_members(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the members that this stack has taken over, or has started to."""
    return tuple(host.name for host in observation.hosts if own_takeover(host, desired))


def is_partly_adopted(observation: Observation, desired: Desired) -> bool:
    """Return whether this stack has started to adopt an existing cluster, but has not finished.

    That is the case if the takeover of a member, or its rollback, was interrupted, or if some
    members still run the etcd that was installed before the adoption.
    """
    if not adopted_members(observation, desired):
        return False
    if any(unfinished_takeover(host, desired) for host in observation.hosts):
        return True
    formers = former_etcds(observation).values()
    return any(former.cluster_id in observation.cluster_ids for former in formers)


def adoption_refusal(observation: Observation, desired: Desired) -> Refusal:
    """Return the refusal for an unfinished adoption, with the options to finish or abandon it."""
    adopted = adopted_members(observation, desired)
    give_back = [OnHost(members=(name,), command=GIVE_BACK) for name in adopted]
    return refusal(
        f"the adoption of {desired.cluster} is not finished, "
        f"and this stack already runs {comma_list(adopted)}.",
        fix_option(UP, when="you want to finish the adoption"),
        fix_option(
            *give_back,
            DESTROY,
            when="you want to keep the cluster without this stack",
        ),
    )
