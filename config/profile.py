"""Profiles: settings of etcd for one use. What the configuration sets itself stays."""

from datetime import timedelta
from typing import Any, Literal

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.etcd.settings import Settings

Profile = Literal["kubernetes", "etcd"]
KUBERNETES: Profile = "kubernetes"
# docs/kubernetes.md has the reason for each value.
PROFILE_VALUES: dict[str, dict[str, Any]] = {
    "kubernetes": {"watch_progress_notify_interval": timedelta(seconds=5), "snapshot_count": 10000},
    "etcd": {},
}


def with_profile(profile: Profile | None, settings: Settings) -> Settings:
    """The settings with the values of the profile."""
    values = PROFILE_VALUES[profile] if profile else {}
    unset_keys = values.keys() - settings.model_fields_set
    return copy_with(settings, **{key: values[key] for key in unset_keys})
