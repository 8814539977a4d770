"""The steps of a restore. Every step can be retried after an interruption."""

from etcd_cluster.common.record import Record
from etcd_cluster.plan.steps import Step
from etcd_cluster.state.restores import Origin, SnapshotClients


class Snapshot(Record):
    """A snapshot that was copied to every host, with the settings for restoring it."""

    token: str  # of the new cluster
    origin: Origin
    source: str  # a description for messages
    bump: int  # revisions that etcd skips, so that no client mistakes new data for old
    minor: str = ""  # the version of etcd that it needs; empty for 3.5
    auth_switch: int = 0  # offset of the byte that disables authentication; 0: leave it
    clients: SnapshotClients = SnapshotClients()
    again: bool = False  # restore even if the cluster was already restored from this snapshot


class PrepareRestore(Step):
    """Restores the snapshot on each host, next to the member's data. Nothing else changes."""

    template = "restore the snapshot on {names}, next to the data of the members"
    snapshot: Snapshot


class Fence(Step):
    """Stops members that the restore leaves out, and keeps them from starting again."""

    template = "keep etcd on {names} from starting again"


class BeginRestore(Step):
    """Records on each host that a restore has begun, closes the client port, and stops etcd."""

    template = "close the client port and stop etcd on {names}"


class ReplaceData(Step):
    """Moves each member's data aside, and moves the restored data into its place."""

    template = "replace the data of {names}, and keep the previous data next to it"


class SwitchRestored(Step):
    """Stops restored members that have the wrong file set, and switches them to the right one."""

    template = "stop {names}, and switch to another file set"


class StartRestored(Step):
    """Starts the members, one after the other."""

    template = "start {names}"


class CheckRestored(Step):
    """Waits for healthy members, disarms the snapshot's alarms, and saves their IDs on hosts."""

    template = "wait until {names_are} healthy"


class FinishRestore(Step):
    """Deletes the snapshot's stale locks, and marks the restore as final on all hosts.

    Then opens each client port, and deletes the files of the restore.
    """

    template = "open the client port on {names}"


class BeginAbort(Step):
    """Records on each host that the restore is being aborted, and stops etcd."""

    template = "abort the restore and stop etcd on {names}"


class ReturnPreviousData(Step):
    """Deletes each member's restored data, and puts back its data, identity and file set."""

    template = "move the previous data of {names} back"


class FinishAbort(Step):
    """Loads the previous firewall, starts etcd where it ran, and deletes the restore's files."""

    template = "open the client port on {names}, and start the members that ran before"
