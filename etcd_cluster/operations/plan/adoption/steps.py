"""The steps with which a stack adopts a running cluster."""

from etcd_cluster.operations.plan.steps import Interruption, Step


class TakeOver(Interruption):
    """Restarts one member with the release, the unit and the user of this program.

    It keeps its data and its certificates, and is given back if its health check fails.
    """

    after_snapshot: bool = False
    is_final: bool = False  # the data of all members get a version that the former etcd cannot read

    @property
    def action(self) -> str:
        """The text without the reason."""
        snapshot = " after a snapshot" if self.after_snapshot else ""
        return f"take over {self.members[0]}{snapshot}"


class GiveBack(Step):
    """Starts the former etcd of a member again, with the data as they are now."""

    template = "give {names} back to its former etcd"


class UpdatePeerUrls(Step):
    """Replaces DNS names in the member list by their addresses. Restarts nothing."""

    template = "write addresses into the peer URLs of {names}"
