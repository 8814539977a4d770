"""Tracks the `rebuild` value with which a member on an existing host got its data. Pure.

The host stores a mark only if the value differs from the member's first one. So hosts from releases
before 0.4.0, which have no mark, are not rebuilt.
"""

from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import ObservedHost


def rebuild_mark(desired: Desired, name: str) -> str:
    """Return the mark to store when a member gets new data, or "" if it needs none."""
    target = desired.target(name)
    if target.rebuild == target.first_rebuild:
        return ""
    return f"{target.rebuild} {desired.token_prefix}".strip()


def last_rebuild(host: ObservedHost, desired: Desired) -> int:
    """Return the `rebuild` value of the member's data, ignoring a mark from another stack."""
    number, _, token_prefix = host.rebuild.partition(" ")
    if number.isdecimal() and token_prefix == desired.token_prefix:
        return int(number)
    return desired.target(host.name).first_rebuild


def is_rebuild_due(host: ObservedHost, desired: Desired) -> bool:
    """Return whether `rebuild` has changed, and the data is mounted so that it can be archived."""
    has_data = host.data and not host.unmounted
    return has_data and last_rebuild(host, desired) != desired.target(host.name).rebuild


def is_repaired_by_rebuild(host: ObservedHost, desired: Desired) -> bool:
    """Return whether a rebuild is due for a member without quorum. Such a rebuild does not wait."""
    return is_rebuild_due(host, desired) and not host.has_quorum
