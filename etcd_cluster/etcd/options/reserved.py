"""The etcd options that `settings.extra` rejects, each with the key to use instead or a reason."""

from fnmatch import fnmatchcase

from etcd_cluster.common.config_model import Malformed

# The configuration key to use instead, by pattern of option names.
OWN_KEYS = {
    "CompactHashCheck": "settings.compact_hash_check",
    "InitialCorruptCheck": "settings.initial_corrupt_check",
    "StopGRPCServiceOnDefrag": "settings.stop_grpc_service_on_defrag",
    "auto-compaction-*": "settings.auto_compaction",
    "cipher-suites": "settings.cipher_suites",
    "compact-hash-check-time": "settings.compact_hash_check_time",
    "corrupt-check-time": "settings.corrupt_check_time",
    "election-timeout": "settings.election_timeout",
    "heartbeat-interval": "settings.heartbeat_interval",
    "log-level": "settings.log_level",
    "max-concurrent-streams": "settings.max_concurrent_streams",
    "max-request-bytes": "settings.max_request_bytes",
    "max-txn-ops": "settings.max_txn_ops",
    "max-wals": "settings.max_wals",
    "metrics": "settings.metrics",
    "quota-backend-bytes": "settings.quota",
    "snapshot-count": "settings.snapshot_count",
    "tls-min-version": "settings.tls_min_version",
    "warning-apply-duration": "settings.warning_apply_duration",
    "watch-progress-notify-interval": "settings.watch_progress_notify_interval",
    "enable-grpc-gateway": "`gateway: true` of a client in `clients`",
    "listen-metrics-urls": "settings.metrics_listen and ports.metrics",
    "*-urls": "the addresses in `members`, and `ports`",
    "name": "the names in `members`",
    "initial-cluster*": "`members`",
    "discovery*": "`members`",
}
TLS = (
    "*-transport-security*", "*cert-*", "*key-file", "*trusted-ca-file", "*crl-file",
    "*auto-tls", "*-san-verification", "tls-max-version",
)  # fmt: skip
REASONS = {
    TLS: "is a part of TLS, which this program sets up from `certificates`",
    ("data-dir", "wal-dir"): "moves data out of /opt/etcd/data, where repairs and restores work",
    ("force-new-cluster",): "removes all other members at each start, and so splits the cluster",
    ("unsafe-no-fsync",): "loses confirmed writes if a host crashes",
    ("strict-reconfig-check",): "stays on: it refuses membership changes that would lose quorum",
    ("enable-v2*", "v2-deprecation"): "is for the v2 API, whose data is not in any backup",
    ("auth-token",): "needs keys for JWT on each member, which this program does not install",
    ("memory-mlock",): "stops etcd when the database is larger than LimitMEMLOCK of its unit",
    ("socket-*",): "can let a second etcd listen on the ports of a member",
    ("host-whitelist",): "has no effect with TLS",
    ("grpc-additional-server-options", "config-file"): "has no effect in etcd's configuration file",
    ("logger", "log-format", "log-outputs", "*log-rotation*"): (
        "changes the log, which this program reads from the journal as JSON"
    ),
}


def reservation(name: str) -> Malformed | None:
    """Return the error for an etcd option that this tool manages or forbids, or else None."""
    for pattern, key in OWN_KEYS.items():
        if fnmatchcase(name, pattern):
            return Malformed("is an option that this program writes", f"use {key} instead")
    for patterns, reason in REASONS.items():
        if any(fnmatchcase(name, pattern) for pattern in patterns):
            return Malformed(reason, "remove this option")
    return None
