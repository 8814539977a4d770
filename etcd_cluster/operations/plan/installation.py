"""Refuses changes while hosts lack files that only `pulumi up` installs. Pure."""

from collections.abc import Iterable

from etcd_cluster.operations.plan.refusals import refusal
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.causes import unmounted
from etcd_cluster.operations.state.inventory import INSTALL_AGAIN, hides_installation, in_words
from etcd_cluster.operations.state.observed import Host, Observation


def refuse_missing(seen: Observation, names: Iterable[str]) -> Refusal | None:
    """The refusal if one of these hosts cannot start its member. So no member is removed that cannot join again."""
    hosts = [seen[name] for name in sorted(names) if name in seen.reached and _needs_installation(seen, seen[name])]
    for host in hosts:
        if hides_installation(host.unmounted) and (cause := unmounted(host)):
            return refusal(f"{host.name}: {cause.words}.", *cause.fix)
    lacking = "; ".join(f"the host of {host.name} lacks {in_words(host.missing)}" for host in hosts)
    return refusal(f"{lacking}. Only 'pulumi up' installs this.", *INSTALL_AGAIN) if hosts else None


def _needs_installation(seen: Observation, host: Host) -> bool:
    """Without quorum, a reinstalled host cannot join. The data of the others are restored first, without this host."""
    waits_for_restore = host.is_bare and seen.entries is None and any(other.data for other in seen.hosts)
    return bool(host.missing) and not waits_for_restore
