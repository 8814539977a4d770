"""The effective values of the settings that profiles set. Pure.

A stack records such a setting if its configuration or its profile sets it.
Version 0.2.0 recorded only the name of the profile.
So a missing value means the value of the profile that the stack had at that time.
"""

from collections.abc import Mapping

from etcd_cluster.environments.history import History, first_timestamp
from etcd_cluster.environments.values import (
    DEFAULT,
    NOT_SET,
    PROFILE,
    PROFILE_KEYS,
    effective_value,
    profile_settings,
)


def profile_value(key: str, profile: str | None) -> str:
    """Return the value that `profile` gives a setting, or else its default, or else NOT_SET."""
    return profile_settings(profile).get(key) or effective_value(key, None) or NOT_SET


def effective_values(values: Mapping[str, str]) -> dict[str, str]:
    """Return `values`, adding defaults for the unset settings that a profile can control."""
    of_profile = {key: profile_value(key, values.get(PROFILE)) for key in PROFILE_KEYS}
    return {**of_profile, **values}


def effective_history(history: History) -> History:
    """Return `history` with the effective values of the settings that a profile can control.

    A profile is a preset of etcd settings. Where such a setting was unset, the result has the value
    that applied at that time.
    """
    if not history:
        return history
    effective = {key: _effective_times(history, key) for key in PROFILE_KEYS}
    return {**history, **effective}


def _effective_times(history: History, key: str) -> dict[str, str]:
    recorded_times = history.get(key) or {first_timestamp(history): DEFAULT}
    profiles = history.get(PROFILE, {})
    times: dict[str, str] = {}
    previous = None
    for time in sorted({*recorded_times, *profiles}):
        if time < min(recorded_times):
            continue  # the history no longer has the value of that time
        value = _value_at(recorded_times, time)
        if value == DEFAULT:
            value = profile_value(key, _value_at(profiles, time))
        if value != previous:
            times[time] = value
        previous = value
    return times


def _value_at(times: Mapping[str, str], time: str) -> str:
    earlier = [start for start in times if start <= time]
    return times[max(earlier)] if earlier else DEFAULT
