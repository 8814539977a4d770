"""The steps of `defrag`, `free-space` and `reboot`.

Each step can run again after it was interrupted anywhere.
"""

from etcd_cluster.plan.steps import Interruption, Step


class SaveSnapshot(Step):
    """Saves a verified snapshot, which keeps the old values that a compaction removes."""

    template = "save a snapshot"


class Compact(Step):
    """Removes the previous values of all keys, and waits until all members have freed the space."""

    template = "remove the former values of all keys (compaction)"


class Defragment(Interruption):
    """Defragments one member, and waits until all members are healthy."""

    template = "defragment {names}"


class TryWrite(Step):
    """Writes and deletes a test key to check that etcd accepts writes."""

    template = "test a write"


class Reboot(Interruption):
    """Stops one member, reboots its host, and waits until all members are healthy."""

    template = "reboot the host of {names}"
