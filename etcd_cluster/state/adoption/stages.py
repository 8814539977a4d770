"""Determines which members a stack still has to take over. Pure."""

from etcd_cluster.state.adoption.former_etcd import FormerEtcd, Takeover
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, ObservedHost


def former_etcds(observation: Observation) -> dict[str, FormerEtcd]:
    """Return the etcd instances that this stack did not start, by member name."""
    return {host.name: host.former for host in observation.hosts if host.former}


def own_takeover(host: ObservedHost, desired: Desired) -> Takeover | None:
    """Return the progress of this stack's adoption of the host's member, or None if not begun."""
    if host.takeover and host.takeover.token.startswith(desired.token_prefix):
        return host.takeover
    return None


def unfinished_takeover(host: ObservedHost, desired: Desired) -> Takeover | None:
    """Return the progress of the member's adoption if it, or its rollback, is unfinished."""
    takeover = own_takeover(host, desired)
    return takeover if takeover and takeover.stage != "taken" else None


def is_former_running(host: ObservedHost, former: FormerEtcd) -> bool:
    """Return whether the etcd process from before the adoption still runs on the host."""
    if former.process.starter == "stack":
        return host.running == former.file_set
    return host.has_other_etcd


def may_adopt_from_stack(host: ObservedHost, desired: Desired) -> bool:
    """Return whether another stack manages this host's member, and this stack may adopt it.

    Only a stack that has never had a cluster may adopt one. Otherwise, a stack whose cluster was
    adopted by another stack could take that cluster back.
    """
    is_of_other_stack = host.token is not None and not host.token.startswith(desired.token_prefix)
    return is_of_other_stack and bool(desired.adopt) and not desired.known_cluster


def members_to_take_over(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the members that this stack still has to take over."""
    if not desired.adopt:
        return ()
    restores = filter(None, (host.restore_token for host in observation.hosts))
    if any(token.startswith(desired.token_prefix) for token in restores):
        return ()  # it began after the takeover
    return tuple(name for name in desired.names if _needs_takeover(observation, desired, name))


def _needs_takeover(observation: Observation, desired: Desired, name: str) -> bool:
    host = observation.reached.get(name)
    if host and (host.has_other_etcd or unfinished_takeover(host, desired)):
        return True
    if desired.known_cluster:
        return False
    # Until the first rollout succeeds, an unreachable or empty host may hold a former member.
    if host is None:
        return True
    has_own_token = host.token is not None and host.token.startswith(desired.token_prefix)
    return not (has_own_token or own_takeover(host, desired))
