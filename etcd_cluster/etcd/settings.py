"""Schema for etcd's settings, which are the same for every member and every minor version."""

from datetime import timedelta
from typing import Annotated, Literal

from pydantic import Field

from etcd_cluster.common.config_model import Strict
from etcd_cluster.common.quantities import SIZES, Duration, Size
from etcd_cluster.etcd.effects import Caution, RefusedIf
from etcd_cluster.etcd.options.extra import ExtraOptions

LARGE_QUOTA = 8 * SIZES["GiB"]  # etcd warns above it
LONGEST_ELECTION = timedelta(seconds=50)  # etcd does not start with more
# etcd reads some counts into 32 bits: larger numbers stop it from starting.
Count = Annotated[int, Field(ge=1, le=2**32 - 1)]


class PeriodicCompaction(Strict):
    """Auto-compaction that removes revisions by age."""

    mode: Literal["periodic"] = Field(description="Compact by age.")
    retention: Duration = Field(description="How long old revisions are kept.", examples=["8h"])


class RevisionCompaction(Strict):
    """Auto-compaction that keeps a fixed number of recent revisions."""

    mode: Literal["revision"] = Field(description="Compact by number of revisions.")
    retention: Count = Field(description="How many revisions are kept.", examples=[10000])


AutoCompaction = Annotated[PeriodicCompaction | RevisionCompaction, Field(discriminator="mode")]
DEFAULT_COMPACTION = PeriodicCompaction(mode="periodic", retention=timedelta(hours=8))

# Certificates are ECDSA, so suites for RSA keys would never be used.
CipherSuite = Literal[
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
]


class Settings(Strict):
    """The settings of etcd itself, named after etcd's options where possible."""

    heartbeat_interval: Duration = Field(
        default=timedelta(milliseconds=100),
        description=(
            "The interval between the leader's heartbeats. Set it to about the longest round-trip "
            "time between two members."
        ),
    )
    election_timeout: Duration = Field(
        default=timedelta(seconds=1),
        description=(
            "How long a follower waits without a heartbeat before it starts an election: at least "
            "5 heartbeat intervals, preferably 10, and at most 50s."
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
            "A member needs this much memory. On disk, it needs twice this much, plus the "
            "write-ahead log (`max_wals` files of 64MiB). "
            "More than 8GiB requires `large_quota` in `allow`."
        ),
    )
    snapshot_count: Count | None = Field(
        default=None,
        description=(
            "The number of entries between two Raft snapshots. If not set, the profile's value "
            "applies, or else the default of the etcd release."
        ),
    )
    max_wals: Count = Field(
        default=5, description="The number of write-ahead log files that are kept."
    )
    auto_compaction: AutoCompaction | None = Field(
        default=None,
        description=(
            "Automatic compaction by etcd. If not set, a new cluster keeps 8 hours of revisions. "
            "In an adopted cluster, or one created before version 0.11.0, only clients compact, "
            "as the Kubernetes API server does."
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
            "The maximum number of concurrent streams per client connection. If not set, only the "
            "HTTP/2 limit applies."
        ),
    )
    initial_corrupt_check: bool = Field(
        default=True,
        description=(
            "If `true`, a starting member compares its data with that of the other members before "
            "it serves clients, and does not start if they differ. Each of the other members "
            "blocks writes while it reads its data, for half a second per GB, or longer on a slow "
            "disk. etcd waits for each of them for 5 s plus twice `election_timeout`, then starts "
            "without its answer."
        ),
    )
    compact_hash_check: bool = Field(
        default=True,
        description=(
            "If `true`, the leader compares the members' data after compactions, and raises an "
            "alarm if it differs."
        ),
    )
    compact_hash_check_time: Duration = Field(
        default=timedelta(minutes=1),
        description="The interval between the comparisons of `compact_hash_check`.",
    )
    corrupt_check_time: Duration | None = Field(
        default=None,
        description=(
            "The interval between full comparisons of the members' data, which cause heavy load. "
            "If not set, they are disabled."
        ),
        examples=["12h"],
    )
    stop_grpc_service_on_defrag: bool = Field(
        default=False,
        description=(
            "If `true`, a member stops serving clients while it defragments its database, so that "
            "they use another member."
        ),
    )
    watch_progress_notify_interval: Duration = Field(
        default=timedelta(minutes=10),
        description=(
            "The interval between progress notifications to idle watches. The `kubernetes` "
            "profile sets 5s, because an API server gets no bookmark for an unchanged resource "
            "until the next notification."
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
        description="`extensive` adds histograms of gRPC latencies. No supplied alert needs them.",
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
            "The cipher suites for TLS 1.2. If not set, the defaults of the etcd release apply, "
            "which is recommended."
        ),
    )
    extra: ExtraOptions = Field(
        default={},
        description=(
            "Additional etcd options, under etcd's own names. Names and values are checked "
            "against the configured release."
        ),
        examples=[{"max-learners": 2, "auth-token-ttl": "10m"}],
    )
