"""Refuses changes while hosts lack files that only `pulumi up` installs. Pure."""

from collections.abc import Iterable

from etcd_cluster.operations.plan.refusals import refusal
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.causes import mount_cause
from etcd_cluster.operations.state.inventory import (
    INSTALL_AGAIN,
    describe_missing,
    is_installation_hidden,
)
from etcd_cluster.operations.state.observed import Observation, ObservedHost


def refuse_missing_files(seen: Observation, names: Iterable[str]) -> Refusal | None:
    """The refusal if one of these hosts cannot start its member. So no member is removed that cannot join again."""
    hosts = [
        seen[name]
        for name in sorted(names)
        if name in seen.reached and _needs_installation(seen, seen[name])
    ]
    for host in hosts:
        if is_installation_hidden(host.unmounted) and (cause := mount_cause(host)):
            return refusal(f"{host.name}: {cause.words}.", *cause.fix)
    lacking = "; ".join(
        f"the host of {host.name} lacks {describe_missing(host.missing)}" for host in hosts
    )
    return refusal(f"{lacking}. Only 'pulumi up' installs this.", *INSTALL_AGAIN) if hosts else None


def _needs_installation(seen: Observation, host: ObservedHost) -> bool:
    """Without quorum, a reinstalled host cannot join. The data of the others are restored first, without this host."""
    waits_for_restore = (
        host.is_bare and seen.entries is None and any(other.data for other in seen.hosts)
    )
    return bool(host.missing) and not waits_for_restore
