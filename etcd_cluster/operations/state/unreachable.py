"""What to do about hosts that do not answer. Pure."""

from collections.abc import Collection

from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import (
    AGAIN,
    UP,
    Action,
    BringBack,
    Fix,
    Pulumi,
    ReplaceHosts,
    Way,
    WriteHostKey,
    way,
)
from etcd_cluster.operations.state.observed import Observation

OTHER_HOST_KEY = "the host has another SSH host key than expected"  # the beginning of the reason


def unreachable_fix(
    seen: Observation, desired: Desired, names: Collection[str] = (), *, again: bool = True
) -> Fix:
    """The fix for these unreachable hosts, or for all of them. Only a cluster with quorum can replace a host."""
    away = sorted(names or seen.why_unreachable)
    return (
        bring_back_way(seen, desired, away, again=again),
        *(replace_lost_fix(desired, away) if seen.entries is not None else ()),
    )


def bring_back_way(
    seen: Observation, desired: Desired, names: Collection[str] = (), *, again: bool = True
) -> Way:
    """The way that keeps the hosts. Commands use the recorded keys, so a new key needs `pulumi up`."""
    away = sorted(names or seen.why_unreachable)
    existing = _existing(desired, away)
    reinstalled = [
        name for name in existing if seen.why_unreachable.get(name, "").startswith(OTHER_HOST_KEY)
    ]
    silent = tuple(name for name in away if name not in reinstalled)
    actions: list[Action] = [BringBack(members=silent)] if silent else []
    actions += [WriteHostKey(member=name) for name in reinstalled]
    if reinstalled:
        return way(*actions, UP, when=f"you have reinstalled {', '.join(reinstalled)}")
    return way(*actions, *([AGAIN] if again else []))


def replace_lost_fix(desired: Desired, away: Collection[str]) -> Fix:
    """The way for hosts that never come back."""
    existing = _existing(desired, away)
    actions: list[Action] = [ReplaceHosts(members=existing)] if existing else []
    if len(existing) < len(away):
        actions.append(Pulumi(arguments=("refresh",)))  # only this shows Pulumi that a VM is gone
    return (
        way(
            *actions,
            UP,
            when=f"{'the host is' if len(away) == 1 else 'the hosts are'} lost for good",
        ),
    )


def fix_before_new_cluster(seen: Observation, desired: Desired) -> Fix:
    """The fix that comes before a cluster is stopped for a new one; none if all existing hosts answer.

    No cluster is bootstrapped while a host is unreachable, and this host can have the newest data.
    """
    away = _existing(desired, seen.why_unreachable)
    if not away:
        return ()
    note = "When every host answers, the refusal has the steps that keep the data. Do not stop etcd before that."
    return bring_back_way(seen, desired, away).model_copy(update={"note": note}), *replace_lost_fix(
        desired, away
    )


def _existing(desired: Desired, names: Collection[str]) -> tuple[str, ...]:
    """Those of the members that are on existing hosts, not on VMs of this stack."""
    return tuple(
        sorted(one.name for one in desired.members if one.name in names and not one.data_volume)
    )
