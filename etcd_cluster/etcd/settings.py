"""The settings of etcd. They are the same for every member and every minor version."""

from datetime import timedelta
from typing import Annotated, Literal

from pydantic import Field

from etcd_cluster.etcd.effects import Caution, RefusedIf
from etcd_cluster.etcd.model import Strict
from etcd_cluster.etcd.options.extra import ExtraOptions
from etcd_cluster.etcd.quantities import SIZES, Duration, Size

LARGE_QUOTA = 8 * SIZES["GiB"]  # etcd warns above it
# etcd reads some counts into 32 bits: larger numbers stop it from starting.
Count = Annotated[int, Field(ge=1, le=2**32 - 1)]


class PeriodicCompaction(Strict):
    """etcd removes old revisions by age."""

    mode: Literal["periodic"] = Field(description="Compact by age.")
    retention: Duration = Field(description="How long old revisions are kept.", examples=["8h"])


class RevisionCompaction(Strict):
    """etcd keeps only a number of the newest revisions."""

    mode: Literal["revision"] = Field(description="Compact by number of revisions.")
    retention: Count = Field(description="How many revisions are kept.", examples=[10000])


AutoCompaction = Annotated[PeriodicCompaction | RevisionCompaction, Field(discriminator="mode")]

# Certificates are ECDSA, so suites for RSA keys would never be used.
CipherSuite = Literal[
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
]


class Settings(Strict):
    """The settings of etcd itself, under etcd's own names where it has one."""

    heartbeat_interval: Duration = Field(
        default=timedelta(milliseconds=100),
        description=(
            "Time between two heartbeats of the leader. "
            "Set it to about the longest round-trip time between two members."
        ),
    )
    election_timeout: Duration = Field(
        default=timedelta(seconds=1),
        description=(
            "Time without a heartbeat after which a follower starts an election: "
            "at least 5 heartbeat intervals, better 10, and at most 50s."
        ),
    )
    quota: Annotated[
        Size,
        RefusedIf("the database does not fit"),
        Caution("etcd accepts no writes when the database reaches the lower quota", if_lower=True),
    ] = Field(
        default=2 * SIZES["GiB"],
        description=(
            "The database size at which etcd refuses writes (quota-backend-bytes). "
            "A member needs this much memory, and twice this much disk space. "
            "More than 8GiB requires `large_quota` in `allow`."
        ),
    )
    snapshot_count: Count | None = Field(
        default=None,
        description=(
            "The number of entries between two Raft snapshots. "
            "If not set, the value of the profile applies, or else that of the release."
        ),
    )
    max_wals: Count = Field(
        default=5, description="The number of write-ahead log files that are kept."
    )
    auto_compaction: AutoCompaction | None = Field(
        default=None,
        description=(
            "Automatic compaction by etcd. "
            "Do not set it for Kubernetes: its API server compacts every 5 minutes."
        ),
        examples=[{"mode": "periodic", "retention": "8h"}],
    )
    max_request_bytes: Annotated[
        Size, Caution("requests above settings.max_request_bytes fail", if_lower=True)
    ] = Field(default=1536 * SIZES["KiB"], description="The largest request that etcd accepts.")
    max_txn_ops: Annotated[
        Count, Caution("transactions above settings.max_txn_ops fail", if_lower=True)
    ] = Field(default=128, description="The largest number of operations in one transaction.")
    max_concurrent_streams: Count | None = Field(
        default=None,
        description=(
            "The largest number of streams that a client connection has at the same time. "
            "If not set, only the limit of HTTP/2 applies."
        ),
    )
    initial_corrupt_check: bool = Field(
        default=True,
        description=(
            "Before a member serves clients, "
            "it compares its data with the data of the other members, "
            "and does not start if they differ. "
            "Each of the other members accepts no writes while it reads its data: "
            "half a second per GB, longer with a slow disk. "
            "etcd waits for each of them for 5 s and twice `election_timeout`, "
            "then starts without its answer."
        ),
    )
    compact_hash_check: bool = Field(
        default=True,
        description=(
            "After compactions, the leader compares the data of the members, "
            "and raises an alarm if they differ."
        ),
    )
    compact_hash_check_time: Duration = Field(
        default=timedelta(minutes=1),
        description="Time between two comparisons of `compact_hash_check`.",
    )
    corrupt_check_time: Duration | None = Field(
        default=None,
        description=(
            "Time between two comparisons of all data, which are a heavy load. "
            "If not set, there are none."
        ),
        examples=["12h"],
    )
    stop_grpc_service_on_defrag: bool = Field(
        default=False,
        description=(
            "A member stops serving clients while it defragments its database, "
            "so that they use another member."
        ),
    )
    watch_progress_notify_interval: Duration = Field(
        default=timedelta(minutes=10),
        description=(
            "Time between progress notifications to idle watches. "
            "The profile `kubernetes` sets 5s: API servers get no bookmark for a resource "
            "without changes before the next notification."
        ),
        examples=["5s"],
    )
    warning_apply_duration: Duration = Field(
        default=timedelta(milliseconds=100),
        description="Requests that take longer than this are logged as slow.",
    )
    log_level: Literal["debug", "info", "warn", "error"] = Field(
        default="info", description="The lowest level that is logged."
    )
    metrics: Literal["basic", "extensive"] = Field(
        default="basic",
        description="`extensive` adds histograms of server-side latencies, which some alerts need.",
    )
    metrics_listen: Literal["loopback", "member"] = Field(
        default="loopback",
        description=(
            "Where metrics and health checks are served without TLS. "
            "`loopback`: only for programs on the host. "
            "`member`: also on the address of the member."
        ),
    )
    tls_min_version: Annotated[
        Literal["TLS1.2", "TLS1.3"], Caution("clients without TLS 1.3 are locked out", to="TLS1.3")
    ] = Field(default="TLS1.2", description="The oldest TLS version that etcd accepts.")
    cipher_suites: tuple[CipherSuite, ...] = Field(
        default=(),
        description=(
            "Cipher suites for TLS 1.2. If not set, those of the release apply, which is best."
        ),
    )
    extra: ExtraOptions = Field(
        default={},
        description=(
            "Other options of etcd, under etcd's own names. "
            "Names and values are checked against the configured release."
        ),
        examples=[{"max-learners": 2, "auth-token-ttl": "10m"}],
    )
