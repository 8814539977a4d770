"""Detects whether kube-controller-manager is running: it renews its Lease every few seconds.

The time in the Lease comes from another machine's clock, so only a new revision counts.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

from etcd_cluster.keys import races
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.key_store import KeyStore
from etcd_cluster.state.keys import KeyValue


@dataclass
class ControllerWatch:
    """A check that the controllers which could race with the writes are stopped."""

    live: KeyStore
    reasons: Mapping[bytes, str]  # the description of each race, by the etcd key of its Lease
    leases: Mapping[bytes, KeyValue] = field(default_factory=dict)

    async def require_stopped(self) -> None:
        """Raise RefusalError if kube-controller-manager renews its Lease within a waiting time."""
        self.leases = await self.live.read_keys(list(self.reasons))
        if not self.leases:
            return
        hosts = self.live.hosts
        seconds = max(map(races.takeover_seconds, self.leases.values()))
        print_progress(f"checking for {seconds} s that kube-controller-manager is stopped")
        end = hosts.clock() + seconds
        while hosts.clock() < end:
            await hosts.sleep(1)
            await self.require_still_stopped()

    async def require_still_stopped(self) -> None:
        """Raise RefusalError if kube-controller-manager renewed a Lease since require_stopped."""
        for key, lease in (await self.live.read_keys(list(self.reasons))).items():
            if lease != self.leases.get(key):
                raise races.refuse_running_controllers(self.reasons[key]).error()

    @property
    def warnings(self) -> list[str]:
        """Warnings to stop kube-controller-manager, if it has no Lease to show whether it runs."""
        return [
            "Warning: kube-controller-manager has no Lease, so it was not checked. "
            f"Stop it before you continue, because {reason}."
            for key, reason in self.reasons.items()
            if key not in self.leases
        ]
