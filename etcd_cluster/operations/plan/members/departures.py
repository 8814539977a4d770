"""Decides whether the stack may give up hosts, before any resource changes. Pure.

A member with data may leave its host only if a recorded member that stays has quorum, and no
restore is in progress.
"""

from collections.abc import Collection

from etcd_cluster.operations.plan.questions import restoring_members
from etcd_cluster.operations.plan.refusals import (
    DATA,
    DESTROY,
    IDENTITY,
    comma_list,
    refusal,
    set_aside,
)
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import (
    AGAIN,
    UP,
    Action,
    BringBack,
    add_again_action,
    set_back_action,
    way,
)
from etcd_cluster.operations.state.observed import Observation


def refuse_departed(seen: Observation, desired: Desired, then: Action = UP) -> Refusal | None:
    """Return a refusal if members that were removed from the configuration are still needed."""
    if seen.departed is None:
        return None
    if holders := _data_holders(seen.departed, desired):
        return _refuse_loss(holders, (add_again_action(holders, desired), then), seen)
    return _refuse_blind_bootstrap(seen.departed, seen, desired)


def refuse_replaced_data(
    seen: Observation, desired: Desired, names: Collection[str]
) -> Refusal | None:
    """Return a refusal if the data on these members' machines is still needed."""
    holders = [name for name in _data_holders(seen, desired) if name in names]
    set_back = [set_back_action(desired.target(name)) for name in holders]
    return _refuse_loss(holders, (*set_back, UP), seen) if holders else None


def with_departed_hosts(seen: Observation) -> Observation:
    """Return an observation of all reachable hosts, including those of removed members."""
    return Observation(hosts=(*seen.hosts, *(seen.departed.hosts if seen.departed else ())))


def _data_holders(seen: Observation, desired: Desired) -> list[str]:
    foreign = seen.foreign_hosts(desired.token_prefix, desired.known_cluster)
    holders = [host for host in seen.hosts if (host.data and host.token) or host.has_begun_restore]
    return sorted(host.name for host in holders if host.name not in foreign)


def _refuse_loss(holders: list[str], keep: tuple[Action, ...], seen: Observation) -> Refusal | None:
    problem = f"{comma_list(holders)} cannot leave with data of the cluster"
    note = "Change the members when the cluster is healthy."
    if restoring_members(with_departed_hosts(seen)):
        return refusal(f"{problem}, because a restore is not finished.", way(*keep, note=note))
    if any(host.identity for host in seen.hosts_with_quorum):
        return None
    reason = (
        "the bootstrap is not finished" if seen.has_quorum else "no member that stays has quorum"
    )
    problem += f", because {reason}. This data may be the newest."
    if not seen.has_member_files:
        problem += " No new, empty cluster is bootstrapped instead."
    give_up = (*set_aside(holders, DATA, IDENTITY), AGAIN)
    return refusal(
        problem,
        way(*keep, note=note),
        way(*give_up, when="nobody needs this data", loses_data=True),
    )


def _refuse_blind_bootstrap(
    departed: Observation, seen: Observation, desired: Desired
) -> Refusal | None:
    """Return a refusal if a bootstrap is due while hosts of removed members are unreachable.

    A killed run may have bootstrapped a cluster there that the stack does not know about.
    """
    silent = tuple(host.name for host in departed.unreachable if not host.has_other_host_key)
    if not silent or desired.known_cluster or desired.adopt or seen.has_member_files:
        return None
    return refusal(
        f"these hosts of an earlier run are unreachable: {departed.unreachable_text}. "
        "They may have a cluster, so no new one is bootstrapped.",
        way(BringBack(members=silent), AGAIN),
        way(DESTROY, UP, when="they are lost for good", note="Keep them switched off."),
    )
