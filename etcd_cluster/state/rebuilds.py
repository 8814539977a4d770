"""Tracks the `rebuild` value with which a member on an existing host got its data. Pure.

The host stores a mark only if the value differs from the member's first one. So hosts from releases
before 0.4.0, which have no mark, are not rebuilt.
"""

from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import ObservedHost


def rebuild_mark(desired: Desired, name: str) -> str:
    """Return the text that records a member's `rebuild` counter on its host.

    Incrementing this setting makes the member rejoin without its data. Return "" if the counter
    still has its initial value.
    """
    target = desired.target(name)
    if target.rebuild == target.first_rebuild:
        return ""
    return f"{target.rebuild} {desired.token_prefix}".strip()


def last_rebuild(host: ObservedHost, desired: Desired) -> int:
    """Return the value that the member's `rebuild` setting had when its data was created."""
    number, _, token_prefix = host.rebuild.partition(" ")
    if number.isdecimal() and token_prefix == desired.token_prefix:
        return int(number)
    return desired.target(host.name).first_rebuild


def is_rebuild_due(host: ObservedHost, desired: Desired) -> bool:
    """Return whether the member's `rebuild` setting has changed, and it has mounted data."""
    has_data = host.data and not host.unmounted
    return has_data and last_rebuild(host, desired) != desired.target(host.name).rebuild


def is_repaired_by_rebuild(host: ObservedHost, desired: Desired) -> bool:
    """Return whether the member has data but no quorum, and its `rebuild` setting has changed."""
    return is_rebuild_due(host, desired) and not host.has_quorum
