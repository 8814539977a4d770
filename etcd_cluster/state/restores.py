"""The records that hosts keep about the restore of a snapshot. Pure."""

import json
from typing import Literal, Self

from pydantic import Field

from etcd_cluster.common.record import Record
from etcd_cluster.state.desired import FileSet

# Whether the restore can be given up on a host, and how far that is.
# Empty: an earlier version of this program began the restore, and kept no previous identity.
Undo = Literal["", "possible", "impossible", "begun", "returned"]
# Seconds. A key with a longer lease is treated as expiring data, not as a lock.
LONGEST_LOCK = 3600


class LastGood(Record):
    """The file set with which a member was last healthy."""

    file_set: FileSet
    configuration: str  # the text of its etcd.yml
    expires: float  # earliest expiry of its certificates, in seconds since 1970
    has_root_tools: bool = False  # its tools certificate has the common name root


class Origin(Record):
    """The snapshot that a cluster was restored from, and the cluster's previous IDs."""

    # The IDs of the clusters before it: a stack that knows one of them accepts this one.
    former: tuple[str, ...]
    sha256: str  # of the snapshot
    # Members that the restore has left out. The user was asked to remove them from the clients.
    lost: tuple[str, ...] = Field(default=(), exclude_if=lambda names: not names)


class SnapshotClients(Record):
    """The key prefixes that clients use in a snapshot, by kind."""

    patroni: tuple[str, ...] = ()
    kubernetes: tuple[str, ...] = ()
    # For messages: where clients other than Kubernetes have keys with short and long leases.
    locks: tuple[str, ...] = ()
    lasting: tuple[str, ...] = ()
    keeps_users: bool = False  # authentication stays on, with the users of the snapshot
    unread: str = ""  # why its keys could not be searched

    @property
    def may_have_locks(self) -> bool:
        """Whether the snapshot may have lock or Patroni keys, which a restore must delete."""
        return bool(self.locks or self.patroni or self.unread)


class RestoreRecord(Record):
    """A restore on one host, either prepared next to the member's data or started."""

    token: str  # of the restored cluster
    members: str  # with which it is restored: the value of `initial-cluster`
    origin: Origin
    source: str  # the description of the snapshot
    bump: int  # revisions that etcd skips
    revision: int = 0  # of the snapshot
    cluster_id: str  # of the restored cluster, and of this member in it
    member_id: str
    minor: str = ""  # the version of etcd that the snapshot needs; empty for 3.5
    auth_switch: int = 0  # the byte of the snapshot that turns authentication off; 0: none
    clients: SnapshotClients = SnapshotClients()
    begun: bool = False  # etcd was stopped for it. From then on, it has to be finished or given up
    undo: Undo = ""
    former_data_lost: bool = False  # somebody deleted the data that the host had when it began
    beside: bool = True  # the restored data is still next to the member's data

    @classmethod
    def read(
        cls, prepared: str, begun: str, *, beside: bool, undo: str, former_data_lost: bool
    ) -> Self | None:
        """Parse the state of a snapshot restore on one host. Return None if there is no restore.

        `prepared` and `begun` are the contents of the host's JSON files for a restore that was
        prepared, and for one that has stopped etcd. The other arguments set the fields of the same
        names.
        """
        if not prepared and not begun:
            return None
        fields = json.loads(begun or prepared)
        if begun:
            fields.update(begun=True, undo=undo, former_data_lost=former_data_lost)
        fields.update(beside=beside)
        return cls.model_validate(fields)
