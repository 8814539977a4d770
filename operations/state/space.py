"""Warnings about the size of the database. Pure."""

from etcd_cluster.operations.invocation import command_line
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.units import size

LARGE = 0.8  # of the quota


def sizes(seen: Observation) -> dict[str, int]:
    """The bytes of the database of each member that answers."""
    return {host.name: host.status.db_size for host in seen.hosts if host.status}


def warnings(seen: Observation, desired: Desired) -> tuple[str, ...]:
    """A line for the largest database if it is near its quota, and one for each failed defragmentation."""
    lines = [
        f"{host.name}: the last automatic defragmentation was not done: {host.defrag_problem}. To defragment now, run: "
        f"{command_line('defrag', desired.stack)}"
        for host in seen.hosts
        if host.defrag_problem
    ]
    name, largest = max(sizes(seen).items(), key=lambda one: one[1], default=("", 0))
    quota = desired.preflight.quota
    if quota and largest >= LARGE * quota:
        lines.append(
            f"the database of {name} has {size(largest)}, which is {100 * largest // quota} % of settings.quota. A "
            f"full database accepts no writes. To make it smaller, run: {command_line('free-space', desired.stack)}"
        )
    return tuple(lines)
