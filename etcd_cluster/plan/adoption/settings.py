"""Compares the options of a former etcd with the settings of this program. Pure."""

import json
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial

from etcd_cluster.common.quantities import format_size
from etcd_cluster.etcd.options import kinds
from etcd_cluster.etcd.options.extra import OPTIONS, parse_option
from etcd_cluster.etcd.options.names import key_in, option_name
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.etcd.versions import MINORS
from etcd_cluster.plan.adoption.options import Options, chosen_options, is_on, offered_options

QUOTA = "quota-backend-bytes"
RETENTION = "auto-compaction-retention"
# With lower values, etcd refuses requests that it accepts now. A lower quota stops all writes.
LIMITS = ("quota", "max_request_bytes", "max_txn_ops")


def _milliseconds(text: str) -> str:
    return f"{int(text)}ms"


def _size(text: str) -> str:
    return format_size(int(text))


def _duration(text: str) -> str:
    """Convert a bare number of nanoseconds to milliseconds with a unit. Keep any other text."""
    return f"{int(text) // 10**6}ms" if text.isdigit() else text


# For each etcd option: its key in `settings`, and the function that converts its value.
KEYS: Mapping[str, tuple[str, Callable[[str], object]]] = {
    "heartbeat-interval": ("heartbeat_interval", _milliseconds),
    "election-timeout": ("election_timeout", _milliseconds),
    QUOTA: ("quota", _size),
    "snapshot-count": ("snapshot_count", int),
    "max-wals": ("max_wals", int),
    "max-request-bytes": ("max_request_bytes", _size),
    "max-txn-ops": ("max_txn_ops", int),
    "max-concurrent-streams": ("max_concurrent_streams", int),
    "watch-progress-notify-interval": ("watch_progress_notify_interval", _duration),
    "warning-apply-duration": ("warning_apply_duration", _duration),
    "compact-hash-check-time": ("compact_hash_check_time", _duration),
    "corrupt-check-time": ("corrupt_check_time", _duration),
    "stop-grpc-service-on-defrag": ("stop_grpc_service_on_defrag", is_on),
    "cipher-suites": ("cipher_suites", lambda text: text.split(",")),
    "log-level": ("log_level", str),
    "metrics": ("metrics", str),
    "tls-min-version": ("tls_min_version", str),
}


def former_settings(options: Options) -> dict[str, tuple[str, object]]:
    """Map each non-default etcd option that `settings` supports to its (key, value) there."""
    options = chosen_options(options)
    keys = dict(KEYS)
    keys[RETENTION] = ("auto_compaction", partial(_compaction, options))
    settings = {}
    for name, (key, convert) in keys.items():
        if name in options:
            with suppress(ValueError):
                value = convert(options[name])
                _parse({key: value})
                settings[name] = (key, value)
    return settings


def former_extra(options: Options, minor: str) -> dict[str, tuple[str, str]]:
    """Map each etcd option that `settings.extra` allows for etcd `minor` to its (name, value)."""
    chosen = chosen_options(options)
    extra = {}
    for offered in offered_options(options):
        name, text = option_name(offered), chosen[offered]
        if OPTIONS.get(name) in (kinds.DURATION, kinds.DURATION_OR_ZERO):
            text = _duration(text)
        if minor in MINORS and key_in(minor, name):
            with suppress(ValueError):
                [extra[offered]] = parse_option(name, text)
    return extra


def differing_settings(options: Options, settings: Settings) -> dict[str, object]:
    """Return the keys and values to change in `settings` so that it matches these etcd options."""
    values = dict(former_settings(options).values())
    parsed = _parse(values)
    return {
        key: one for key, one in values.items() if getattr(parsed, key) != getattr(settings, key)
    }


def has_no_quota(options: Options) -> bool:
    """Return whether these etcd options disable the database quota with a negative value."""
    return options.get(QUOTA, "").startswith("-")


def lowered_limits(options: Options, settings: Settings) -> dict[str, object]:
    """Return the limits that are lower in `settings` than in `options`, with the higher values."""
    former = {**_etcd_defaults(), **differing_settings(options, Settings())}
    limits = {key: former[key] for key in LIMITS}
    parsed = _parse(limits)
    return {
        key: value for key, value in limits.items() if getattr(parsed, key) > getattr(settings, key)
    }


def _etcd_defaults() -> dict[str, object]:
    """Return etcd's defaults for the limits, which are also this program's defaults."""
    defaults = Settings()
    return {
        "quota": format_size(defaults.quota),
        "max_request_bytes": format_size(defaults.max_request_bytes),
        "max_txn_ops": defaults.max_txn_ops,
    }


def _parse(values: Mapping[str, object]) -> Settings:
    return Settings.model_validate_json(json.dumps(values))


def _compaction(options: Options, retention: str) -> dict[str, object]:
    if options.get("auto-compaction-mode") == "revision":
        return {"mode": "revision", "retention": int(retention)}
    return {"mode": "periodic", "retention": f"{retention}h" if retention.isdigit() else retention}
