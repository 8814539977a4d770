"""Profiles: presets of etcd settings for a use case. Explicit settings take precedence."""

from datetime import timedelta
from typing import Any, Literal

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.settings import Settings

Profile = Literal["kubernetes", "etcd"]
KUBERNETES: Profile = "kubernetes"
# docs/kubernetes.md explains each value.
PROFILE_VALUES: dict[str, dict[str, Any]] = {
    "kubernetes": {"watch_progress_notify_interval": timedelta(seconds=5), "snapshot_count": 10000},
    "etcd": {},
}


def with_profile(profile: Profile | None, settings: Settings) -> Settings:
    """Return the settings with the profile's values filled in for keys that are not set."""
    values = PROFILE_VALUES[profile] if profile else {}
    unset_keys = values.keys() - settings.model_fields_set
    return copy_with(settings, **{key: values[key] for key in unset_keys})
