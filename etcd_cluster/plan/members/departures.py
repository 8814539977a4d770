"""Decides whether the stack may give up hosts, before any resource changes. Pure.

A member with data may leave its host only if a recorded member that stays has quorum, and no
restore is in progress.
"""

from collections.abc import Collection

from etcd_cluster.advice.actions import AGAIN, DESTROY, UP, BringBack
from etcd_cluster.advice.fixes import Action, fix_option
from etcd_cluster.plan.members.membership_refusals import CHANGE_WHEN_HEALTHY
from etcd_cluster.plan.questions import restoring_members
from etcd_cluster.plan.refusals import DATA, IDENTITY, comma_list, refusal, set_aside
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_fixes import add_again_action, set_back_action
from etcd_cluster.state.observed import Observation


def refuse_departed(
    observation: Observation, desired: Desired, then: Action = UP
) -> Refusal | None:
    """Return a refusal if hosts removed from the configuration may hold data that is needed."""
    if observation.departed is None:
        return None
    if holders := _data_holders(observation.departed, desired):
        return _refuse_loss(holders, (add_again_action(holders, desired), then), observation)
    return _refuse_blind_bootstrap(observation.departed, observation, desired)


def refuse_replaced_data(
    observation: Observation, desired: Desired, names: Collection[str]
) -> Refusal | None:
    """Return a refusal if replacing the machines of `names` could lose data that is needed."""
    holders = [name for name in _data_holders(observation, desired) if name in names]
    set_back = [set_back_action(desired.target(name)) for name in holders]
    return _refuse_loss(holders, (*set_back, UP), observation) if holders else None


def with_departed_hosts(observation: Observation) -> Observation:
    """Return an observation of all reachable hosts, including those of removed members."""
    return Observation(
        hosts=(*observation.hosts, *(observation.departed.hosts if observation.departed else ()))
    )


def _data_holders(observation: Observation, desired: Desired) -> list[str]:
    foreign = observation.foreign_hosts(desired.token_prefix, desired.known_cluster)
    holders = [
        host for host in observation.hosts if (host.data and host.token) or host.has_begun_restore
    ]
    return sorted(host.name for host in holders if host.name not in foreign)


def _refuse_loss(
    holders: list[str], keep: tuple[Action, ...], observation: Observation
) -> Refusal | None:
    problem = f"{comma_list(holders)} cannot leave with data of the cluster"
    keep_data = fix_option(*keep, note=CHANGE_WHEN_HEALTHY)
    if restoring_members(with_departed_hosts(observation)):
        return refusal(f"{problem}, because a restore is not finished.", keep_data)
    if any(host.identity for host in observation.hosts_with_quorum):
        return None
    reason = (
        "the bootstrap is not finished"
        if observation.has_quorum
        else "no member that stays has quorum"
    )
    problem += f", because {reason}. This data may be the newest."
    if not observation.has_member_files:
        problem += " No new, empty cluster is bootstrapped instead."
    give_up = (*set_aside(holders, DATA, IDENTITY), AGAIN)
    return refusal(
        problem,
        keep_data,
        fix_option(*give_up, when="nobody needs this data", loses_data=True),
    )


def _refuse_blind_bootstrap(
    departed: Observation, observation: Observation, desired: Desired
) -> Refusal | None:
    """Return a refusal if a bootstrap is due while hosts of removed members are unreachable.

    A killed run may have bootstrapped a cluster there that the stack does not know about.
    """
    silent = tuple(host.name for host in departed.unreachable if not host.has_other_host_key)
    if not silent or desired.known_cluster or desired.adopt or observation.has_member_files:
        return None
    return refusal(
        f"these hosts of an earlier run are unreachable: {departed.unreachable_text}. "
        "They may have a cluster, so no new one is bootstrapped.",
        fix_option(BringBack(members=silent), AGAIN),
        fix_option(DESTROY, UP, when="they are lost for good", note="Keep them switched off."),
    )
