"""With which `rebuild` a member on an existing host has got its data. Pure.

The host has a mark only if that was another number than the first one of the member. So hosts of
releases before 0.4.0, which have no mark, are not rebuilt.
"""

from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import ObservedHost


def rebuild_mark(desired: Desired, name: str) -> str:
    """The mark for a member that gets its data now; empty if it needs none."""
    target = desired.target(name)
    if target.rebuild == target.first_rebuild:
        return ""
    return f"{target.rebuild} {desired.token_prefix}".strip()


def last_rebuild(host: ObservedHost, desired: Desired) -> int:
    """The number of its data. An adopted host can have the mark of another stack."""
    number, _, token_prefix = host.rebuild.partition(" ")
    if number.isdecimal() and token_prefix == desired.token_prefix:
        return int(number)
    return desired.target(host.name).first_rebuild


def is_rebuild_due(host: ObservedHost, desired: Desired) -> bool:
    """Whether the member must give up its data. Without their disk, they cannot be archived."""
    has_data = host.data and not host.unmounted
    return has_data and last_rebuild(host, desired) != desired.target(host.name).rebuild


def is_repaired_by_rebuild(host: ObservedHost, desired: Desired) -> bool:
    """Whether a rebuild is due for a member that does not work. That one does not wait."""
    return is_rebuild_due(host, desired) and not host.has_quorum
