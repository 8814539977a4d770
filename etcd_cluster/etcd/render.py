"""Renders the configuration file of a member, for the minor version that it runs."""

import json
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Literal

from etcd_cluster.common.quantities import milliseconds, nanoseconds
from etcd_cluster.etcd import paths
from etcd_cluster.etcd.members import LOOPBACK, Member, initial_cluster, url
from etcd_cluster.etcd.options.extra import file_values
from etcd_cluster.etcd.options.kinds import Scalar
from etcd_cluster.etcd.options.names import GATES, key_in, supported_keys
from etcd_cluster.etcd.settings import PeriodicCompaction, Settings
from etcd_cluster.etcd.versions import Version

Value = Scalar | tuple[str, ...] | Mapping[str, Scalar]


class UnknownKeys(ValueError):  # noqa: N818
    """Configuration keys that a minor version would silently ignore."""


def render_config(
    settings: Settings, member: Member, version: Version, *, gateway: bool = False
) -> str:
    """Return the member's etcd.yml, without the `initial-*` keys for joining a cluster.

    Raise UnknownKeys if the minor version would ignore a key.
    """
    keys = {
        **_address_keys(member, settings),
        **_tls_keys(settings),
        **_raft_keys(settings),
        **_storage_keys(settings),
        **_limit_and_log_keys(settings, gateway=gateway),
        **_feature_gates(settings),
        **file_values(settings.extra),
    }
    for_minor = _translate_keys(keys, version.minor)
    return _format_yaml(require_supported(for_minor, version.minor))


def render_initial(
    members: Iterable[Member], member: Member, *, state: Literal["new", "existing"], token: str
) -> str:
    """Return the `initial-*` keys of etcd.yml, which apply only to an empty data directory."""
    return _format_yaml(
        {
            "initial-advertise-peer-urls": member.peer_url,
            "initial-cluster": initial_cluster(members),
            "initial-cluster-state": state,
            "initial-cluster-token": token,
        }
    )


def require_supported(keys: Mapping[str, Value], minor: str) -> Mapping[str, Value]:
    """Return the etcd.yml `keys` unchanged. Raise UnknownKeys if etcd `minor` would ignore any."""
    unknown = [key for key in _key_paths(keys) if key not in supported_keys(minor)]
    if unknown:
        raise UnknownKeys(
            f"etcd {minor} does not support {', '.join(unknown)} and would silently ignore it"
        )
    return keys


def _key_paths(keys: Mapping[str, Value]) -> list[str]:
    """Return all key names, adding `outer.inner` for each nested key and each feature gate."""
    key_paths = list(keys)
    for key, value in keys.items():
        if isinstance(value, Mapping):
            key_paths += [f"{key}.{inner}" for inner in value]
    gates = str(keys.get(GATES, "")).split(",")
    key_paths += [f"{GATES}.{gate.partition('=')[0]}" for gate in gates if gate]
    return key_paths


def _address_keys(member: Member, settings: Settings) -> dict[str, Value]:
    metrics_urls = [url("http", LOOPBACK, member.ports.metrics)]
    if settings.metrics_listen == "member":
        metrics_urls.append(url("http", member.address, member.ports.metrics))
    return {
        "name": member.name,
        "data-dir": str(paths.DATA),
        "listen-peer-urls": member.peer_url,
        "listen-client-urls": f"{member.client_url},{member.loopback_client_url}",
        "advertise-client-urls": member.client_url,
        "listen-metrics-urls": ",".join(metrics_urls),
    }


def _tls_keys(settings: Settings) -> dict[str, Value]:
    client = _transport_security(
        paths.SERVER_CERTIFICATE, paths.SERVER_KEY, paths.CLIENT_AUTHORITIES
    )
    peer = _transport_security(paths.PEER_CERTIFICATE, paths.PEER_KEY, paths.PEER_AUTHORITIES)
    return {
        "client-transport-security": client,
        "peer-transport-security": peer,
        "tls-min-version": settings.tls_min_version,
        **_if_set("cipher-suites", settings.cipher_suites),
    }


def _transport_security(certificate: str, key: str, authorities: str) -> dict[str, Scalar]:
    return {
        "cert-file": str(paths.SSL / certificate),
        "key-file": str(paths.SSL / key),
        "trusted-ca-file": str(paths.SSL / authorities),
        "client-cert-auth": True,
    }


def _if_set(key: str, value: Value | None) -> dict[str, Value]:
    return {key: value} if value else {}


def _raft_keys(settings: Settings) -> dict[str, Value]:
    return {
        "heartbeat-interval": milliseconds(settings.heartbeat_interval),
        "election-timeout": milliseconds(settings.election_timeout),
        **_if_set("snapshot-count", settings.snapshot_count),
        "max-wals": settings.max_wals,
        "strict-reconfig-check": True,
    }


def _storage_keys(settings: Settings) -> dict[str, Value]:
    keys: dict[str, Value] = {"quota-backend-bytes": settings.quota}
    compaction = settings.auto_compaction
    if compaction is not None:
        keys["auto-compaction-mode"] = compaction.mode
        if isinstance(compaction, PeriodicCompaction):
            keys["auto-compaction-retention"] = _go_duration(compaction.retention)
        else:
            keys["auto-compaction-retention"] = str(compaction.retention)
    keys["compact-hash-check-time"] = nanoseconds(settings.compact_hash_check_time)
    if settings.corrupt_check_time is not None:
        keys["corrupt-check-time"] = nanoseconds(settings.corrupt_check_time)
    return keys


def _limit_and_log_keys(settings: Settings, *, gateway: bool) -> dict[str, Value]:
    return {
        "max-request-bytes": settings.max_request_bytes,
        "max-txn-ops": settings.max_txn_ops,
        **_if_set("max-concurrent-streams", settings.max_concurrent_streams),
        "watch-progress-notify-interval": nanoseconds(settings.watch_progress_notify_interval),
        "warning-apply-duration": nanoseconds(settings.warning_apply_duration),
        "enable-grpc-gateway": gateway,
        "metrics": settings.metrics,
        "logger": "zap",
        "log-level": settings.log_level,
        "log-outputs": ("stderr",),
    }


def _feature_gates(settings: Settings) -> dict[str, bool]:
    return {
        "CompactHashCheck": settings.compact_hash_check,
        "InitialCorruptCheck": settings.initial_corrupt_check,
        "StopGRPCServiceOnDefrag": settings.stop_grpc_service_on_defrag,
    }


def _translate_keys(keys: Mapping[str, Value], minor: str) -> dict[str, Value]:
    """Rename options and feature gates to the names that this minor version uses."""
    translated: dict[str, Value] = {}
    switches = []
    for name, value in keys.items():
        key = key_in(minor, name) or name
        if key.startswith(GATES):
            switches.append(f"{name}={json.dumps(value)}")
        else:
            translated[key] = value
    return translated | _if_set(GATES, ",".join(switches))


def _go_duration(duration: timedelta) -> str:
    # Go has no unit for days, and etcd reads a number without a unit as hours.
    count = milliseconds(duration)
    return f"{count}ms" if count % 1000 else f"{count // 1000}s"


def _format_yaml(keys: Mapping[str, Value]) -> str:
    # Every string has quotes: without them, YAML does not read `y`, `off` or `1e3` as a string,
    # and etcd does not start.
    lines: list[str] = []
    for key, value in keys.items():
        if isinstance(value, Mapping):
            lines.append(f"{key}:")
            lines += [f"  {inner}: {json.dumps(scalar)}" for inner, scalar in value.items()]
        else:
            lines.append(f"{key}: {json.dumps(value)}")
    return "\n".join(lines) + "\n"
