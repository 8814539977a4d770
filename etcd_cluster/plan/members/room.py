"""Refuses to rebuild a healthy member whose disk has no room for its new data. Pure.

A member that leaves keeps its data in an archive on the same disk, and joins with another copy.
"""

import shlex
from collections.abc import Iterable

from etcd_cluster.advice.actions import UP, FreeSpace, OnHost
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.units import size_text
from etcd_cluster.plan.refusals import refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.causes import DATA, WAL_SIZE
from etcd_cluster.state.observed import Observation


def refuse_full_disks(observation: Observation, rejoining: Iterable[str]) -> Refusal | None:
    """Return a refusal if one of these members works now, and could not join again on its disk."""
    for name in sorted(observation.statuses.keys() & {*rejoining}):
        host = observation[name]
        needed = observation.statuses[name].db_size * 9 // 8 + 2 * WAL_SIZE
        if not host.disk_size or host.disk_free >= needed:
            continue
        problem = (
            f"{name} cannot leave and join again: it keeps a copy of its data, and needs "
            f"{size_text(needed)} for the new data in {DATA}, "
            f"but {size_text(host.disk_free)} are free."
        )
        options = [fix_option(FreeSpace(member=name, path=DATA), UP)]
        if host.archives:
            delete = OnHost(members=(name,), command=f"rm -r {shlex.join(host.archives)}")
            when = "you do not need the copies from earlier rebuilds"
            options.insert(0, fix_option(delete, UP, when=when))
        return refusal(problem, *options)
    return None
