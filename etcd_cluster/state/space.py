"""Warnings about the size of the database, and the free space on its disk. Pure."""

import math
from collections.abc import Iterator

from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import command_line
from etcd_cluster.common.names import group_by_text
from etcd_cluster.common.quantities import format_size
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.common.units import GIB, size_text
from etcd_cluster.state.causes import free_inodes_action, is_fix_of_cause
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

NEAR_QUOTA = 0.8  # of the quota
NEARLY_FULL = 0.1  # of the disk is free


def database_sizes(observation: Observation) -> dict[str, int]:
    """Return the database size in bytes of each member that answers."""
    return {name: status.db_size for name, status in observation.statuses.items()}


def space_warnings(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return warnings about failed defragmentations, a database near its quota, and full disks."""
    return (
        *_defrag_warnings(observation, desired),
        *_quota_warnings(observation, desired),
        *_disk_warnings(observation, desired),
    )


def _defrag_warnings(observation: Observation, desired: Desired) -> Iterator[str]:
    problems = group_by_text(
        (host.name, f"the last automatic defragmentation was not done: {host.defrag_problem}")
        for host in observation.hosts
        if host.defrag_problem
    )
    for problem in problems:
        lead = f"{problem}.\nTo defragment now, run in the project directory"
        yield with_commands(lead, command_line("defrag", desired.stack))


def _quota_warnings(observation: Observation, desired: Desired) -> Iterator[str]:
    """Yield a warning if the largest database is near the quota."""
    sizes = database_sizes(observation)
    quota = desired.preflight.quota
    if not sizes or not quota:
        return
    name = max(sizes, key=lambda member: sizes[member])
    largest = sizes[name]
    if largest >= NEAR_QUOTA * quota:
        yield with_commands(
            f"the database of {name} uses {size_text(largest)}, "
            f"which is {100 * largest // quota} % of settings.quota. "
            "A full database accepts no writes.\nTo make it smaller, run in the project directory",
            command_line("free-space", desired.stack),
        )


def _disk_warnings(observation: Observation, desired: Desired) -> Iterator[str]:
    # A large disk can be nearly full, and still have room for a full database and its copy.
    enough_to_defragment = 2 * desired.preflight.quota
    for host in observation.hosts:
        fix = (fix_option(free_inodes_action(host.name)),)
        if host.data and host.lacks_inodes and not is_fix_of_cause(fix, host, observation):
            yield problem_with_fix(
                f"{host.name}: only {host.free_inodes} of {host.inodes} inodes are free in the "
                "file system of /opt/etcd/data. etcd exits when it cannot create a file",
                fix,
            )
        if host.data and host.disk_free < min(NEARLY_FULL * host.disk_size, enough_to_defragment):
            yield (
                f"{host.name}: only {size_text(host.disk_free)} of {size_text(host.disk_size)} "
                "are free on the disk of /opt/etcd/data. "
                "etcd exits when the disk is full: free up space there"
            )


def roomy_size_text(size: int) -> str:
    """Return a round quota (a power of two, or whole GiB) that `size` bytes do not nearly fill."""
    least = int(size / NEAR_QUOTA) + 1
    return format_size(min(1 << least.bit_length(), math.ceil(least / GIB) * GIB))
