"""Facts about a host that no health check needs: its files, its next boot, its recent past."""

from collections.abc import Mapping
from datetime import datetime
from typing import Literal

from pydantic import Field

from etcd_cluster.common.record import Record

# The checks that can fail while their host answers.
Probe = Literal[
    "links",
    "client_ports",
    "rejections",
    "users",
    "inspection",
    "certificates",
    "checksums",
    "access",
    "mounts",
    "firewalld",
    "journal",
    "metrics_port",
    "lost_packets",
]


class ProcessEnd(Record):
    """An unplanned exit of etcd, after which systemd restarted it."""

    time: float  # seconds since 1970
    # As systemd reports them: `signal` and `KILL`, `exit-code` and `1`, `oom-kill`, or `success`.
    result: str = "success"
    status: str = ""
    error: str = ""  # etcd's fatal error message


class RecentPast(Record):
    """Events from the last hour of the journal, excluding restarts by this program."""

    ends: tuple[ProcessEnd, ...] = ()
    slow_writes: tuple[tuple[float, float], ...] = ()  # the time and the seconds of each fsync
    elections: tuple[float, ...] = ()  # when this member has replaced a lost leader


class HostSetup(Record):
    """The backups, timers and time servers that the last `install` has set up on a host."""

    time: int  # seconds since 1970
    digest: str


class Inspection(Record):
    """The result of inspecting one reachable host."""

    since: float | None = None  # start time of the process, in seconds since 1970
    quota: int | None = None  # the quota of the database, in bytes
    # When each certificate expires. `peer-ca` is the oldest CA in that file, and `peer-ca-g2`
    # another one.
    certificates: Mapping[str, datetime] = Field(default={})
    changed: tuple[str, ...] = ()  # files that were changed after their installation
    deleted: tuple[str, ...] = ()  # those of them that no longer exist
    other_edits: tuple[str, ...] = ()  # more files that affect a start, but are no finding
    held: str = ""  # the run that has locked this host
    # Authentication is on, and the tools certificate of this host does not have the role root.
    denied: bool = False
    has_authentication: bool = False

    unreadable: tuple[str, ...] = ()  # files of the next start that the user etcd cannot open
    passing_mount: str = ""  # a mount with the data that the next boot will not restore
    passing_ports: tuple[int, ...] = ()  # firewalld opens them only until the next boot
    metrics_holder: str = ""  # the program on the port to which the metrics have to move
    # Doubts about the backup store. `untried`: no timer has used it since `install`. `unwritable`:
    # its directory is missing or read-only. `former_path`: the host uses the path of release 0.2.0.
    store: tuple[str, ...] = ()
    setup: HostSetup | None = Field(default=None, exclude=True)  # it depends on a password
    past: RecentPast = RecentPast()
    resent: Mapping[str, int] = Field(default={})  # percent of the packets, by a peer's address
    descriptors: tuple[int, int] | None = None  # how many etcd has open, and its limit
    write_error: str = ""  # etcd's answer, if this host has tried a write and that has failed
    problem: str = ""  # why the whole inspection failed
    failed_probes: Mapping[Probe, str] = Field(default={})  # why single probes failed
