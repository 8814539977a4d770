"""Which members a stack still has to take over. Pure."""

from etcd_cluster.operations.state.adoption.former_etcd import FormerEtcd, Takeover
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation, ObservedHost


def former_etcds(seen: Observation) -> dict[str, FormerEtcd]:
    """The etcds that this stack has not started, by the name of their host's member."""
    return {host.name: host.former for host in seen.hosts if host.former}


def own_takeover(host: ObservedHost, desired: Desired) -> Takeover | None:
    """The record of the takeover on this host, unless it is of another stack."""
    if host.takeover and host.takeover.token.startswith(desired.token_prefix):
        return host.takeover
    return None


def unfinished_takeover(host: ObservedHost, desired: Desired) -> Takeover | None:
    """The record, if a run has begun to take over this member or to give it back."""
    takeover = own_takeover(host, desired)
    return takeover if takeover and takeover.stage != "taken" else None


def is_former_running(host: ObservedHost, former: FormerEtcd) -> bool:
    """Whether the etcd of this record was not stopped yet."""
    if former.process.starter == "stack":
        return host.running == former.revision
    return host.has_other_etcd


def may_adopt_from_stack(host: ObservedHost, desired: Desired) -> bool:
    """Whether another stack runs this member, and this stack may take it over.

    A stack that has had its cluster may not: it would take it back from the one that adopted it.
    """
    is_of_other_stack = host.token is not None and not host.token.startswith(desired.token_prefix)
    return is_of_other_stack and bool(desired.adopt) and not desired.known_cluster


def members_to_take_over(seen: Observation, desired: Desired) -> tuple[str, ...]:
    """None if the stack adopts no cluster, or runs all members already."""
    if not desired.adopt:
        return ()
    restores = filter(None, (host.restore_token for host in seen.hosts))
    if any(token.startswith(desired.token_prefix) for token in restores):
        return ()  # it began after the takeover
    return tuple(name for name in desired.names if _needs_takeover(seen, desired, name))


def _needs_takeover(seen: Observation, desired: Desired, name: str) -> bool:
    host = seen.reached.get(name)
    if host and (host.has_other_etcd or unfinished_takeover(host, desired)):
        return True
    if desired.known_cluster:
        return False
    # Until the first rollout has succeeded, a silent or empty host can have a former member.
    if host is None:
        return True
    has_own_token = host.token is not None and host.token.startswith(desired.token_prefix)
    return not (has_own_token or own_takeover(host, desired))
