"""Simulates the minor versions of etcd: of the cluster, of the data of each member, and of a downgrade."""

from dataclasses import dataclass, field

from etcd_cluster.advice.errors import ScriptError
from tests.helpers.machines import CRASH, Machine, Machines

LOOK = 2.0  # seconds between two checks of the versions by the leader


def minor(release: str) -> str:
    return ".".join(release.split(".")[:2])


@dataclass
class Minors(Machines):
    """Machines on which etcd does not start if it cannot read the data."""

    version: str = ""  # of the cluster
    lowering: str = ""  # the target of an enabled downgrade
    storage: dict[str, str] = field(default_factory=dict)
    old_entries: set[str] = field(default_factory=set)  # members with entries of 3.5 after their last raft snapshot
    snapshots: dict[str, int] = field(default_factory=dict)
    entries: int = 1
    looked: float = 0.0
    stuck: bool = False  # an enabled downgrade makes no progress
    old_data: set[str] = field(default_factory=set)  # members that hold v2 data

    def launch(self, name: str, machine: Machine) -> None:
        release = minor(machine.stored[machine.current or ""]["RELEASE"])
        # In a cluster of one, no other member knows the version. So the release is tried, and does not start.
        assert release >= self.version or len(self.listed) == 1, f"{name}: {release} in a cluster of {self.version}"
        assert release < "3.7" or name not in self.old_entries, f"{name}: 3.7 panics on entries of 3.5"
        if release == "3.5":
            self.old_entries |= set(self.machines)
        super().launch(name, machine)

    def live(self, name: str) -> None:
        machine = self.machines[name]
        stored = machine.stored.get(machine.current or "")
        if machine.wanted and machine.running is None and stored and minor(stored["RELEASE"]) < self.version:
            machine.restarts = int((self.now - machine.since) / CRASH)
            return
        super().live(name)

    def govern(self) -> None:
        """The leader updates the cluster version, and every member the version of its data."""
        releases = {
            name: minor(self.machines[name].stored[self.machines[name].running or ""]["RELEASE"]) for name in self.up()
        }
        if self.now - self.looked < LOOK or not self.leader() or set(releases) != set(self.listed) or not releases:
            return
        self.looked = self.now
        if self.lowering and self.stuck:
            return
        self._decide(set(releases.values()))
        self.storage |= {name: self.version for name, release in releases.items() if release > "3.5"}

    def _decide(self, releases: set[str]) -> None:
        if not self.lowering:
            self.version = max(self.version, min(releases))
        elif self.version != self.lowering:
            self.version = self.lowering
            for name in self.up():
                self.snapshots[name] = self.entries
                self.old_entries.discard(name)
        elif releases == {self.lowering}:
            self.lowering = ""

    def order(self, name: str, verb: str, target: str = "") -> None:
        """`etcdctl downgrade`."""
        machine = self.machines[name]
        if machine.stored[machine.current or ""]["RELEASE"] < "3.6":
            raise ScriptError(name, "etcdctl", 1, 'unknown command "downgrade"')
        if verb == "cancel":
            self.lowering = ""
            return
        if f"3.{int(self.version[2:]) - 1}" != target:
            raise ScriptError(name, "etcdctl", 1, "etcdserver: invalid downgrade target version")
        if verb == "enable":
            assert not self.lowering, "a downgrade is enabled already"
            self.lowering = target

    def told(self, name: str) -> dict[str, object]:
        """The versions that a member reports."""
        release = self.machines[name].stored[self.machines[name].running or ""]["RELEASE"]
        said: dict[str, object] = {"version": release, "raftIndex": self.entries, "raftAppliedIndex": self.entries}
        if release >= "3.6":
            info = {"enabled": True, "targetVersion": f"{self.lowering}.0"} if self.lowering else {}
            said |= {"storageVersion": f"{self.storage[name]}.0" if name in self.storage else "", "downgradeInfo": info}
        return said

    # what the scripts do

    def _check_v2store(self, name: str, *_: object) -> None:
        assert str(self.told(name)["version"]) < "3.6", "only the etcdutl of 3.5 has this check"
        if name in self.old_data:
            raise ScriptError(name, "check_v2store", 67, "detected custom v2 content")

    def _cancel_unreported_downgrade(self, *_: object) -> None:
        self.lowering = ""

    def _snapshot(self, name: str, *_: object) -> None:
        assert self.healthy(name)

    def _raft_log(self, name: str, *_: object) -> str:
        return f"{'old' if self.old_entries else 'new'} {self.snapshots.get(name, 0):x}"
