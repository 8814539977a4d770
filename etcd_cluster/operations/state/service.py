"""The state of etcd.service on a host."""

from etcd_cluster.operations.state.desired import Strict


class Unit(Strict):
    """The etcd unit as systemd reports it."""

    load: str = "not-found"
    active: str = "inactive"
    sub: str = "dead"
    result: str = "success"
    restarts: int = 0

    @property
    def started(self) -> bool:
        """Whether systemd keeps etcd running; also true while systemd waits before a restart after a crash."""
        return self.active in {"active", "activating", "reloading"}

    @property
    def has_failed(self) -> bool:
        """Whether etcd has ended by itself, and does not run now. systemd may start it again in a moment."""
        return self.sub.startswith("auto-restart") or self.active == "failed"

    def __str__(self) -> str:
        """In one line."""
        return f"unit {self.active}/{self.sub}, result {self.result}, {self.restarts} restarts"
