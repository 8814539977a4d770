"""Computes the configuration changes that promote another stack's release, settings and image.

Pure, except for checksum files.
"""

import json
from collections.abc import Container, Iterator, Mapping

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.config_model import Malformed
from etcd_cluster.config.files import Files
from etcd_cluster.config.hosts import Image
from etcd_cluster.config.parse import image_spec, release_spec
from etcd_cluster.config.partial import Draft
from etcd_cluster.config.release import ReleaseSource
from etcd_cluster.environments import values
from etcd_cluster.environments.gate import is_excepted
from etcd_cluster.environments.profiles import effective_values, profile_value
from etcd_cluster.environments.values import (
    NOT_SET,
    PROFILE,
    PROFILE_KEYS,
    RELEASE,
    RELEASE_SHA256,
    SETTINGS,
)
from etcd_cluster.etcd.options.extra import parse_option

ConfigChanges = dict[str, str | None]  # key of the configuration -> value; None: the key is removed
EXTRA = f"{SETTINGS}extra."
SOURCES = ("directory", "archive", "url")


def promoted_values(running: Mapping[str, str], exceptions: tuple[str, ...]) -> dict[str, str]:
    """Return the configuration values to copy from another stack, whose values are `running`.

    The key `profile` names a preset of etcd settings, and is replaced by those settings. If
    `exceptions` lists `profile`, the settings that equal the preset's values are omitted. Other
    exceptions are not applied here.
    """
    of_profile = values.profile_settings(running.get(PROFILE))
    skips_profile = is_excepted(PROFILE, exceptions)
    promoted = {}
    for key, value in {**of_profile, **running}.items():
        if key == PROFILE or value == NOT_SET:
            continue
        if skips_profile and value == of_profile.get(key):
            continue
        promoted[key] = value
    return promoted


def settings_changes(
    own: Draft, running: Mapping[str, str], exceptions: tuple[str, ...], profile: str | None = None
) -> ConfigChanges:
    """Return the edits that copy another stack's `settings` into `own`, except for `exceptions`.

    `running` holds the values that the other stack runs. `profile` is this stack's profile.
    """
    current = values.settings_values(own.settings) if own.settings else {}
    promoted = promoted_values(running, exceptions)
    wanted = {key: value for key, value in promoted.items() if key.startswith(SETTINGS)}
    for key in PROFILE_KEYS:
        if current.get(key) == effective_values(running)[key]:
            wanted[key] = current[key]
        elif wanted.get(key) == profile_value(key, profile):
            del wanted[key]
    changes: ConfigChanges = {}
    for key in sorted({*current, *wanted}):
        if current.get(key) != wanted.get(key) and not is_excepted(key, exceptions):
            changes[key] = wanted.get(key)
    return changes


def with_written_options(changes: ConfigChanges, settings: object) -> ConfigChanges:
    """Return `changes` plus edits that give changed `settings.extra` options their usual spelling.

    `settings` is the raw section of the stack file. If it spells a changed option differently, that
    key is removed and the option is written under its canonical name.
    """
    extra = settings.get("extra") if isinstance(settings, Mapping) else None
    if not isinstance(extra, Mapping):
        return changes
    renamed: ConfigChanges = {}
    for written, value in extra.items():
        try:
            options = {EXTRA + name: text for name, text in parse_option(str(written), value)}
        except Malformed:  # the preview reports it
            continue
        key = f"{EXTRA}{written}"
        if key not in options and options.keys() & changes.keys():
            renamed |= options
            renamed |= dict.fromkeys(leaf for leaf, _ in _leaves(key, value))
    return renamed | changes


def release_changes(
    own: Draft, other: Draft, running: Mapping[str, str], files: Files
) -> ConfigChanges:
    """Return the edits to `release` that give `own` the etcd release that another stack runs.

    `own` is this stack's configuration. `running` holds the values that the other stack has
    deployed, and `other` is that stack's configuration, which may have been edited since. Raise
    OperationError if neither configuration shows where to get the release.
    """
    if _release_id(own.release, files) == running[RELEASE]:
        return {}
    version = values.release_version(running[RELEASE])
    sha256 = running.get(RELEASE_SHA256)
    source = _own_source(own.release, running) or _other_source(other.release, running, files)
    if source is None:
        keys = f"version: {version}"
        if sha256:
            keys += f", sha256: {sha256}"
        raise OperationError(
            f"the other stack runs etcd {version}, "
            "but no configuration has a source of this release.\n"
            f"Write it into the configuration yourself: {keys}, and its directory, archive or url"
        )
    kind, place = source
    changes: ConfigChanges = {
        "release.version": version,
        f"release.{kind}": place,
        "release.sha256": sha256,
    }
    for name in (*SOURCES, "downgrade"):
        if name != kind:
            changes[f"release.{name}"] = None
    return changes


def with_inherited(
    changes: ConfigChanges, configuration: Mapping[str, object], own_keys: Container[str]
) -> ConfigChanges:
    """Add to `changes` the Pulumi.yaml values that new keys in the stack file would override.

    A top-level key in the stack's file replaces everything below that key in Pulumi.yaml.
    `configuration` merges both files, and `own_keys` lists the keys of the stack's file.
    """
    inherited_keys = {name for name in map(_top_key, changes) if name not in own_keys}
    all_changes: ConfigChanges = {}
    for name in sorted(inherited_keys):
        all_changes.update(_leaves(name, configuration.get(name)))
    for key, value in changes.items():
        if value is None and _top_key(key) in inherited_keys:
            all_changes.pop(key, None)  # the stack's file has nothing to remove
        else:
            all_changes[key] = value
    return all_changes


def _top_key(key: str) -> str:
    return key.partition(".")[0]


def _leaves(key: str, value: object) -> Iterator[tuple[str, str]]:
    if isinstance(value, Mapping):
        for name, inner in value.items():
            yield from _leaves(f"{key}.{name}", inner)
    elif isinstance(value, list):
        yield key, ", ".join(map(str, value))
    elif isinstance(value, str):
        yield key, value
    elif value is not None:
        yield key, json.dumps(value)


def _own_source(own: ReleaseSource | None, running: Mapping[str, str]) -> tuple[str, str] | None:
    """Return this stack's release source `own`, with its version replaced by the `running` one.

    The result is a configuration key and its path or URL. It is None if both versions are equal,
    if the path or URL does not contain the version, or if only one of the releases is a directory.
    """
    new_version = values.release_version(running[RELEASE])
    own_version = str(getattr(own, "version", ""))  # a draft does not have values with errors
    if own_version in {"", new_version}:
        return None
    kinds = ("archive", "url") if RELEASE_SHA256 in running else ("directory",)
    for kind in kinds:
        place = getattr(own, kind, None) or ""
        if own_version in place:
            return kind, place.replace(own_version, new_version)
    return None


def _other_source(
    other: ReleaseSource | None, running: Mapping[str, str], files: Files
) -> tuple[str, str] | None:
    """Return (source key, path or URL) of `other` if it is the `running` release, else None."""
    if _release_id(other, files) != running[RELEASE]:
        return None
    for kind in SOURCES:
        if place := getattr(other, kind, None):
            return kind, place
    return None


def _release_id(release: ReleaseSource | None, files: Files) -> str:
    """Return the release's `VERSION-DIGEST`, or "" if its configuration is missing or invalid."""
    try:
        return release_spec(release, files).directory_name if release else ""
    except AttributeError:  # a draft does not have values with errors
        return ""


def image_changes(other: Draft, running: Mapping[str, str], files: Files) -> ConfigChanges:
    """Return the edits that copy the VM image from `other`, another stack's configuration.

    Raise OperationError unless `running`, the values of that other stack, has the same image.
    """
    if other.image is None or not _is_running(other.image, running, files):
        raise OperationError(
            "the configuration of the other stack does not have the image that its VMs run"
        )
    return {f"image.{name}": getattr(other.image, name) for name in Image.model_fields}


def _is_running(image: Image, running: Mapping[str, str], files: Files) -> bool:
    configured = values.image_values(image_spec(image, files))
    return configured.items() <= running.items()
