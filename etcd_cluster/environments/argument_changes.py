"""Lists the program arguments to change so that one cluster runs the values of another. Pure."""

from collections.abc import Mapping

from etcd_cluster.advice.actions import ByHand, RemoveKey, SetKey
from etcd_cluster.advice.fixes import Action
from etcd_cluster.config.namespace import parse_key_path
from etcd_cluster.environments.config_changes import promoted_values
from etcd_cluster.environments.profiles import effective_values, profile_value
from etcd_cluster.environments.values import (
    PROFILE,
    PROFILE_KEYS,
    RELEASE,
    RELEASE_SHA256,
    SETTINGS,
    differing_keys,
    release_version,
)


def argument_changes(
    running: Mapping[str, str], other_running: Mapping[str, str], *, image: bool
) -> list[Action]:
    """Return the configuration edits that make a cluster run the release and settings of another.

    `running` and `other_running` are the values that the two clusters run, by configuration key.
    """
    keys = differing_keys(effective_values(running), effective_values(other_running))
    actions = _release_changes(other_running) if RELEASE in keys else []
    wanted = promoted_values(other_running, ())
    for key in keys:
        if not key.startswith(SETTINGS):
            continue
        if key in wanted:
            actions.append(SetKey(key=parse_key_path(key), value=wanted[key]))
        elif not _is_of_profile(key, running):
            actions.append(RemoveKey(key=parse_key_path(key)))
    if image and any(key.startswith("image.") for key in keys):
        actions.append(ByHand(task="copy_image", text="copy `image` from the other cluster"))
    return actions


def _release_changes(other_running: Mapping[str, str]) -> list[Action]:
    version = release_version(other_running[RELEASE])
    actions: list[Action] = [SetKey(key=("release", "version"), value=version)]
    if sha256 := other_running.get(RELEASE_SHA256):
        actions.append(SetKey(key=("release", "sha256"), value=sha256))
    text = "write the directory, archive or url of this release"
    return [*actions, ByHand(task="set_release_source", text=text)]


def _is_of_profile(key: str, running: Mapping[str, str]) -> bool:
    """Return whether the cluster's value for `key` equals the default that its `profile` sets."""
    if key not in PROFILE_KEYS:
        return False
    return effective_values(running)[key] == profile_value(key, running.get(PROFILE))
