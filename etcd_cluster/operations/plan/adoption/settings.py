"""Compares the options of a former etcd with the settings of this program. Pure."""

import json
from collections.abc import Callable, Mapping
from contextlib import suppress
from urllib.parse import urlsplit

from pydantic import ValidationError

from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.etcd.members import LOOPBACK
from etcd_cluster.etcd.quantities import format_size
from etcd_cluster.etcd.settings import Settings

Options = Mapping[str, str]
# With lower values, etcd refuses requests that it accepts now. A lower quota stops all writes.
LIMITS = ("quota", "max_request_bytes", "max_txn_ops")


def _milliseconds(text: str) -> str:
    return f"{int(text)}ms"


def _size(text: str) -> str:
    return format_size(int(text))


def _duration(text: str) -> str:
    """A file has nanoseconds, and a flag has a unit."""
    return f"{int(text) // 10**6}ms" if text.isdigit() else text


# The key of `settings` for each option, and its value as the configuration has it.
KEYS: Mapping[str, tuple[str, Callable[[str], object]]] = {
    "heartbeat-interval": ("heartbeat_interval", _milliseconds),
    "election-timeout": ("election_timeout", _milliseconds),
    "quota-backend-bytes": ("quota", _size),
    "snapshot-count": ("snapshot_count", int),
    "max-wals": ("max_wals", int),
    "max-request-bytes": ("max_request_bytes", _size),
    "max-txn-ops": ("max_txn_ops", int),
    "max-concurrent-streams": ("max_concurrent_streams", int),
    "watch-progress-notify-interval": ("watch_progress_notify_interval", _duration),
    "log-level": ("log_level", str),
    "metrics": ("metrics", str),
    "tls-min-version": ("tls_min_version", str),
}


def differing_settings(options: Options, settings: Settings) -> dict[str, object]:
    """The keys of `settings` that need another value for etcd to work as it does now."""
    differing = {}
    for key, value in _former_settings(options).items():
        with suppress(ValidationError):  # for example 0, which means the default of etcd
            if getattr(_parse({key: value}), key) != getattr(settings, key):
                differing[key] = value
    return differing


def lowered_limits(options: Options, settings: Settings) -> dict[str, object]:
    """The limits that are lower in `settings` than in the former etcd, with their former values."""
    former = {**_etcd_defaults(), **differing_settings(options, Settings())}
    limits = {key: former[key] for key in LIMITS}
    parsed = _parse(limits)
    return {
        key: value for key, value in limits.items() if getattr(parsed, key) > getattr(settings, key)
    }


def settings_lines(values: Mapping[str, object]) -> list[str]:
    """These values as lines of the configuration."""
    lines = [f"    {key}: {json.dumps(value)}" for key, value in values.items()]
    return [f"  {NAMESPACE}:settings:", *lines] if lines else []


def _etcd_defaults() -> dict[str, object]:
    """For these limits, the defaults of this program are those of etcd."""
    defaults = Settings()
    return {
        "quota": format_size(defaults.quota),
        "max_request_bytes": format_size(defaults.max_request_bytes),
        "max_txn_ops": defaults.max_txn_ops,
    }


def _parse(values: Mapping[str, object]) -> Settings:
    return Settings.model_validate_json(json.dumps(values))


def _former_settings(options: Options) -> dict[str, object]:
    values = {}
    for name, text in options.items():
        key, convert = KEYS.get(name.removeprefix("experimental-"), ("", str))
        if key:
            with suppress(ValueError):
                values[key] = convert(text)
    if compaction := _compaction(options):
        values["auto_compaction"] = compaction
    metrics_urls = filter(None, options.get("listen-metrics-urls", "").split(","))
    if {urlsplit(url).hostname for url in metrics_urls} - {LOOPBACK, "localhost", "::1"}:
        values["metrics_listen"] = "member"
    return values


def _compaction(options: Options) -> dict[str, object]:
    retention = options.get("auto-compaction-retention", "0")
    if options.get("auto-compaction-mode") == "revision":
        return {"mode": "revision", "retention": int(retention)} if retention.isdigit() else {}
    return {"mode": "periodic", "retention": f"{retention}h" if retention.isdigit() else retention}
