"""The changes of a stack's configuration that make it run what another stack runs. Pure, except for checksum files."""

import json
from collections.abc import Container, Iterator, Mapping

from etcd_cluster.config.files import Files
from etcd_cluster.config.hosts import Image
from etcd_cluster.config.parse import image_spec, release_spec
from etcd_cluster.config.partial import Draft
from etcd_cluster.config.release import ReleaseSource
from etcd_cluster.operations.environments import values
from etcd_cluster.operations.environments.gate import is_excepted
from etcd_cluster.operations.environments.profiles import effective_values, profile_value
from etcd_cluster.operations.environments.values import (
    NOT_SET,
    PROFILE,
    PROFILE_KEYS,
    RELEASE,
    RELEASE_SHA256,
    SETTINGS,
)
from etcd_cluster.operations.errors import OperationError

ConfigChanges = dict[str, str | None]  # key of the configuration -> value; None: the key is removed
SOURCES = ("directory", "archive", "url")


def promoted_values(runs: Mapping[str, str], exceptions: tuple[str, ...]) -> dict[str, str]:
    """What a promotion takes from the values that the other stack runs: not its profile, but the values of it."""
    of_profile = values.profile_settings(runs.get(PROFILE))
    promoted = {
        key: value
        for key, value in (of_profile | dict(runs)).items()
        if key != PROFILE and value != NOT_SET
    }
    if is_excepted(PROFILE, exceptions):
        return {key: value for key, value in promoted.items() if value != of_profile.get(key)}
    return promoted


def settings_changes(
    now: Draft, runs: Mapping[str, str], exceptions: tuple[str, ...], profile: str | None = None
) -> ConfigChanges:
    """The changes of `settings`. `runs` has the values that the other stack runs, and `profile` is the own one."""
    own = values.settings_values(now.settings) if now.settings else {}
    wanted = {
        key: value
        for key, value in promoted_values(runs, exceptions).items()
        if key.startswith(SETTINGS)
    }
    for key in PROFILE_KEYS:
        if own.get(key) == effective_values(runs)[key]:
            wanted[key] = own[key]
        elif wanted.get(key) == profile_value(key, profile):
            del wanted[key]
    different = sorted(key for key in {*own, *wanted} if own.get(key) != wanted.get(key))
    return {key: wanted.get(key) for key in different if not is_excepted(key, exceptions)}


def release_changes(
    now: Draft, other: Draft, runs: Mapping[str, str], files: Files
) -> ConfigChanges:
    """The changes of `release`. `other` is the configuration of the other stack, which may have changed since then."""
    if _store(now.release, files) == runs[RELEASE]:
        return {}
    version, sha256 = runs[RELEASE].partition("-")[0], runs.get(RELEASE_SHA256)
    kind, place = next(_places(now.release, other.release, runs, files), ("", ""))
    if not kind:
        written = f"version: {version}" + (f", sha256: {sha256}" if sha256 else "")
        raise OperationError(
            f"the other stack runs etcd {version}, but no configuration has a source of this release. Write it into "
            f"the configuration yourself: {written}, and its directory, archive or url"
        )
    found: ConfigChanges = {
        "release.version": version,
        f"release.{kind}": place,
        "release.sha256": sha256,
    }
    return found | {f"release.{name}": None for name in (*SOURCES, "downgrade") if name != kind}


def with_inherited(
    changes: ConfigChanges, configuration: Mapping[str, object], own: Container[str]
) -> ConfigChanges:
    """The changes, and what a key has only in Pulumi.yaml: the same key in the stack's file replaces all of it.

    `configuration` has both files, and `own` the keys of the stack's file.
    """
    missing = {name for name in (key.partition(".")[0] for key in changes) if name not in own}
    inherited = dict(
        leaf for name in sorted(missing) for leaf in _leaves(name, configuration.get(name))
    )
    found = {**inherited, **changes}
    return {
        key: value
        for key, value in found.items()
        if value is not None or key.partition(".")[0] not in missing
    }


def _leaves(key: str, value: object) -> Iterator[tuple[str, str]]:
    if isinstance(value, Mapping):
        for name, one in value.items():
            yield from _leaves(f"{key}.{name}", one)
    elif isinstance(value, list):
        yield key, ", ".join(map(str, value))
    elif value is not None:
        yield key, value if isinstance(value, str) else json.dumps(value)


def _places(
    now: ReleaseSource | None, other: ReleaseSource | None, runs: Mapping[str, str], files: Files
) -> Iterator[tuple[str, str]]:
    """Where the release can come from: first the own directory or mirror, then that of the other stack."""
    version, former = runs[RELEASE].partition("-")[0], str(getattr(now, "version", ""))
    for kind in SOURCES:
        place = getattr(now, kind, None) or ""
        if (
            former not in {"", version}
            and former in place
            and (kind == "directory") == (RELEASE_SHA256 not in runs)
        ):
            yield kind, place.replace(former, version)
    if other and _store(other, files) == runs[RELEASE]:
        yield from ((kind, place) for kind in SOURCES if (place := getattr(other, kind)))


def _store(release: ReleaseSource | None, files: Files) -> str:
    """Identifies the release; empty if the configuration has none, or only a part of it."""
    try:
        return release_spec(release, files).store if release else ""
    except AttributeError:  # a draft does not have values with errors
        return ""


def image_changes(other: Draft, runs: Mapping[str, str], files: Files) -> ConfigChanges:
    """The changes of `image`."""
    if (
        other.image is None
        or not values.image_values(image_spec(other.image, files)).items() <= runs.items()
    ):
        raise OperationError(
            "the configuration of the other stack does not have the image that its VMs run"
        )
    return {f"image.{name}": getattr(other.image, name) for name in Image.model_fields}
