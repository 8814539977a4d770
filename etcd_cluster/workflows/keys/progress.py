"""Prints occasional progress lines during work on many etcd keys."""

from etcd_cluster.common.text_layout import count_text
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.workflows.backups.transfer import QUIET


class KeyProgress:
    """A counter of the keys that one task has processed."""

    def __init__(self, hosts: Hosts, verb: str, total: int = 0) -> None:
        self._clock = hosts.clock
        self._verb = verb
        self._total = total
        self._done = 0
        self._reported_at = hosts.clock()

    def advance(self, count: int) -> None:
        """Add `count` processed keys, and print a progress line if one is due."""
        self._done += count
        if self._clock() - self._reported_at > QUIET:
            self._reported_at = self._clock()
            part = f"{self._done} of " if self._total else ""
            print_progress(f"{self._verb} {part}{count_text(self._total or self._done, 'key')}")
