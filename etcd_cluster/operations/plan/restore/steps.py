"""The steps of a restore. Each step can run again after it was interrupted anywhere."""

from etcd_cluster.operations.plan.steps import Step
from etcd_cluster.operations.state.desired import Record
from etcd_cluster.operations.state.restores import Origin, SnapshotClients


class Snapshot(Record):
    """A snapshot that is on every host, and the cluster that is made from it."""

    token: str  # of the new cluster
    origin: Origin
    source: str  # in words
    bump: int  # revisions that etcd skips, so that no client takes the new data for old ones
    minor: str = ""  # the version of etcd that it needs; empty for 3.5
    auth_switch: int = 0  # its byte that turns authentication off; 0: nothing is turned off
    clients: SnapshotClients = SnapshotClients()
    again: bool = False  # also if the cluster was restored from this snapshot before


class PrepareRestore(Step):
    """Restores the snapshot on each host, beside the data of the member. Nothing else changes."""

    template = "restore the snapshot on {names}, beside the data of the members"
    snapshot: Snapshot


class BeginRestore(Step):
    """Records on each host that a restore has begun, closes the client port, and stops etcd."""

    template = "close the client port and stop etcd on {names}"


class ReplaceData(Step):
    """Moves the data of each member aside, and the restored ones into their place."""

    template = "replace the data of {names}, and keep the previous data beside them"


class SwitchRestored(Step):
    """Stops members with the restored data and a wrong file set, and switches the file set."""

    template = "stop {names}, and switch to another file set"


class StartRestored(Step):
    """Starts the members, one after the other."""

    template = "start {names}"


class CheckRestored(Step):
    """Waits until all members are healthy, disarms the alarms of the snapshot, and records all."""

    template = "record {names} after a health check"


class FinishRestore(Step):
    """Ends the locks of the snapshot, and records on all hosts that there is no way back.

    Then opens each client port, and deletes the files of the restore.
    """

    template = "open the client port on {names}"


class BeginAbort(Step):
    """Records on each host that the restore is given up, and stops etcd."""

    template = "give up the restore and stop etcd on {names}"


class ReturnPreviousData(Step):
    """Deletes the restored data of each member, and returns its data, identity and file set."""

    template = "move the previous data of {names} back"


class FinishAbort(Step):
    """Loads the previous firewall, starts etcd where it ran, and deletes the restore's files."""

    template = "open the client port on {names}, and start the members that ran before"
