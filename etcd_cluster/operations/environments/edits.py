"""Finds the keys that were edited since the last `pulumi up` that has ended. Pure."""

import hashlib
import json
from collections.abc import Mapping
from dataclasses import fields, is_dataclass
from typing import Any

from pydantic import BaseModel, SecretStr

from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.environments.history import History, changed_keys
from etcd_cluster.operations.environments.values import PROFILE_KEYS, SETTINGS, settings_values
from etcd_cluster.version import VERSION

# CRITICAL: this output of the component must be a secret. It has digests of passwords and keys.
APPLIED = "applied_configuration"
# Fields of ClusterSpec that only steer a run, or that follow from other fields or from the stack.
NOT_COMPARED = (
    "promotion",
    "probe",
    "adopt",
    "adopt_without",
    "restored_cluster",
    "profile",
    "root_tools",
    "from_arguments",
    "by_name",
)


def configuration_record(spec: ClusterSpec) -> str:
    """The value of the output APPLIED after a run with this configuration."""
    return json.dumps({"version": VERSION, "digests": _digests(spec)}, sort_keys=True)


def unlike_record(spec: ClusterSpec, record: str, history: History) -> set[str]:
    """The keys that certainly differ.

    Another version can have other digests for the same configuration, so its record does not count.
    """
    recorded = json.loads(record or "{}")
    if recorded.get("version") == VERSION:
        return {key for key, _ in _digests(spec).items() ^ recorded["digests"].items()}
    changed = changed_keys(history, settings_values(spec.etcd_settings)) if history else ()
    # Version 0.2.0 has not recorded all of PROFILE_KEYS.
    return {key for key in changed if key.startswith(SETTINGS) and key not in PROFILE_KEYS}


def _digests(spec: ClusterSpec) -> dict[str, str]:
    digests = {}
    for key, value in _values(spec).items():
        text = json.dumps(value, sort_keys=True, default=_plain)
        digests[key] = hashlib.sha256(text.encode()).hexdigest()[:16]
    return digests


def _values(spec: ClusterSpec) -> dict[str, object]:
    """The values by the keys of the configuration. A release is the same from every source."""
    values = {key: value for key, value in vars(spec).items() if key not in NOT_COMPARED}
    for key in ("members", "clients"):
        values |= {f"{key}.{name}": value for name, value in values.pop(key).items()}
    del values["settings"], values["networks"], values["time_servers"]
    other_clients = set(spec.certificates.client_names) - set(spec.clients)
    return {
        **values,
        **settings_values(spec.etcd_settings),
        "release": (spec.release.store, spec.release.downgrade),
        "certificates": dict(spec.certificates) | {"clients": other_clients},
        "client_networks": spec.networks.client,
        "metrics_networks": spec.networks.metrics,
        "open_firewall": spec.networks.opens_host,
        "time": spec.time_servers,
    }


def _plain(value: Any) -> object:  # noqa: ANN401  what JSON cannot have
    if isinstance(value, SecretStr):
        return value.get_secret_value()
    if isinstance(value, BaseModel):
        return {name: getattr(value, name) for name in type(value).model_fields}
    if is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in fields(value)}
    if isinstance(value, set | frozenset):
        return sorted(value)
    return dict(value) if isinstance(value, Mapping) else str(value)
