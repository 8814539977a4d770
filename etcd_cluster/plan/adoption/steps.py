"""The steps with which a stack adopts a running cluster."""

from etcd_cluster.plan.steps import Interruption, Step


class TakeOver(Interruption):
    """Adopts one member: restarts it with this program's release, systemd unit and user.

    The member keeps its data and certificates. If its health check fails, the former etcd is
    started again.
    """

    after_snapshot: bool = False
    is_final: bool = False  # migrates all data to a version that the former etcd cannot read

    @property
    def action(self) -> str:
        """The description of the step, without the reason."""
        snapshot = " after a snapshot" if self.after_snapshot else ""
        return f"take over {self.members[0]}{snapshot}"


class GiveBack(Step):
    """Undoes a member's adoption: starts its original etcd again, with the current data."""

    template = "give {names} back to its former etcd"


class UpdatePeerUrls(Step):
    """Replaces DNS names in the member list by their addresses. Restarts nothing."""

    template = "write addresses into the peer URLs of {names}"
