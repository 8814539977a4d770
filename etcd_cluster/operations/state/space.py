"""Warnings about the size of the database, and the free space on its disk. Pure."""

from etcd_cluster.operations.invocation import command_line
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.units import size_text

NEAR_QUOTA = 0.8  # of the quota
NEARLY_FULL = 0.1  # of the disk is free


def database_sizes(seen: Observation) -> dict[str, int]:
    """The bytes of the database of each member that answers."""
    return {host.name: host.status.db_size for host in seen.hosts if host.status}


def space_warnings(seen: Observation, desired: Desired) -> tuple[str, ...]:
    """A line for the largest database if it is near its quota, and one for each failed defragmentation or full disk."""
    lines = [
        f"{host.name}: the last automatic defragmentation was not done: {host.defrag_problem}. To defragment now, run: "
        f"{command_line('defrag', desired.stack)}"
        for host in seen.hosts
        if host.defrag_problem
    ]
    name, largest = max(database_sizes(seen).items(), key=lambda one: one[1], default=("", 0))
    quota = desired.preflight.quota
    if quota and largest >= NEAR_QUOTA * quota:
        lines.append(
            f"the database of {name} has {size_text(largest)}, which is {100 * largest // quota} % of settings.quota. A "
            f"full database accepts no writes. To make it smaller, run: {command_line('free-space', desired.stack)}"
        )
    # A large disk can be nearly full, and still have room for the largest database and its defragmentation.
    lines += [
        f"{host.name}: only {size_text(host.disk_free)} of {size_text(host.disk_size)} are free on the disk of /opt/etcd/data. "
        "etcd ends when the disk is full: free up space there"
        for host in seen.hosts
        if host.data and host.disk_free < min(NEARLY_FULL * host.disk_size, 2 * quota)
    ]
    return tuple(lines)
