"""The values that are compared between stacks: never members, names, addresses or secrets."""

from collections.abc import Mapping
from urllib.parse import urlsplit

from pydantic import BaseModel

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.profile import PROFILE_VALUES, with_profile
from etcd_cluster.config.spec import ClusterSpec, ImageSpec
from etcd_cluster.config.values import model_values
from etcd_cluster.etcd.settings import Settings

DEFAULT = "default"  # the value of a setting that is not set
NOT_SET = "not set"  # the value of one of PROFILE_KEYS that is left to etcd
RELEASE = "release"  # the version, and a digest that identifies the files
RELEASE_SHA256 = "release.sha256"
PROFILE = "profile"  # only if it has values: clusters of earlier versions have not recorded it
SETTINGS = "settings."
PROFILE_KEYS = tuple(
    sorted({f"{SETTINGS}{name}" for profile in PROFILE_VALUES.values() for name in profile})
)
VM_PREFIXES = ("image.", "machine.")
MACHINE_SIZES = ("vcpus", "memory", "root_disk", "data_disk")


def comparable_values(spec: ClusterSpec) -> dict[str, str]:
    """Return the release, settings and VM values that are compared between stacks, as text.

    A setting is omitted if neither the profile nor the configuration sets it.
    """
    values = {RELEASE: spec.release.directory_name}
    if spec.release.sha256:
        values[RELEASE_SHA256] = spec.release.sha256
    values.update(settings_values(with_profile(spec.profile, spec.settings)))
    if PROFILE_VALUES.get(spec.profile or ""):
        values[PROFILE] = str(spec.profile)
    if spec.image and spec.used_hypervisors:
        values.update(image_values(spec.image))
        for name in MACHINE_SIZES:
            values[f"machine.{name}"] = as_text(spec.machine, name)
    return values


def feature_values(spec: ClusterSpec) -> dict[str, str]:
    """Return which features that no promotion copies are on, as "true" or "false" by key."""
    features = {
        "authentication": bool(spec.configuration.authentication),
        "clients.*.gateway": bool(spec.gateway_clients),
        "compaction by default": spec.has_safe_defaults,
        "defrag": spec.configuration.defrag,
    }
    return {key: str(is_on).lower() for key, is_on in features.items()}


def settings_values(model: BaseModel) -> dict[str, str]:
    """Return the non-default etcd settings in `model`, as text by configuration key.

    An explicit default is included if a profile can control that setting. Missing attributes of a
    partially parsed model are skipped.
    """
    texts = {}
    for place, value in model_values(model, ("settings",)):
        key = key_path(place)
        if _is_written(model, key) or not (value.is_default or value.is_group):
            texts[key] = value.text or NOT_SET
    return texts


def profile_settings(profile: str | None) -> dict[str, str]:
    """Return the etcd settings of this profile, as text by configuration key. Empty for None."""
    return settings_values(copy_with(Settings(), **PROFILE_VALUES.get(profile or "", {})))


def _is_written(settings: BaseModel, key: str) -> bool:
    return key in PROFILE_KEYS and key.removeprefix(SETTINGS) in settings.model_fields_set


def differing_keys(first: Mapping[str, str], second: Mapping[str, str]) -> list[str]:
    """Return the sorted configuration keys whose values differ between two stacks.

    Keys for VMs are compared only if both stacks have VMs. `profile` is included only if a setting
    that a profile controls differs too. `release.sha256` is never included.
    """
    keys = {key for key in {*first, *second} if first.get(key) != second.get(key)}
    keys.discard(RELEASE_SHA256)  # the release already has a digest of it
    if keys.isdisjoint(PROFILE_KEYS):
        keys.discard(PROFILE)
    if not (_has_vms(first) and _has_vms(second)):
        keys = {key for key in keys if not key.startswith(VM_PREFIXES)}
    return sorted(keys)


def _has_vms(values: Mapping[str, str]) -> bool:
    return any(key.startswith(VM_PREFIXES) for key in values)


def format_pair(key: str, first: str | None, second: str | None) -> tuple[str, str]:
    """Format two values of a configuration key for display, spelling out defaults.

    Two releases with different versions are shown without their digests.
    """
    if key == RELEASE and first and second and not is_same_version(first, second):
        return release_version(first), release_version(second)
    return _format_with_default(key, first), _format_with_default(key, second)


def is_same_version(first: str, second: str) -> bool:
    """Return whether two `VERSION-DIGEST` release IDs have the same version."""
    return release_version(first) == release_version(second)


def release_version(release: str) -> str:
    """Return the version part of a release ID of the form `VERSION-DIGEST`."""
    return release.partition("-")[0]


def _format_with_default(key: str, value: str | None) -> str:
    if value not in {None, DEFAULT}:
        return str(value)
    default = effective_value(key, value)
    return f"{DEFAULT} ({default})" if default not in {None, "", DEFAULT} else NOT_SET


def effective_value(key: str, value: str | None) -> str | None:
    """Return `value`, or if it is unset, the default of the setting `key` (None if it has none)."""
    name = key.removeprefix(SETTINGS)
    if name == PROFILE:
        return "etcd" if value in {None, DEFAULT} else value
    if value not in {None, DEFAULT, NOT_SET} or name not in Settings.model_fields:
        return value
    if Settings.model_fields[name].get_default() is None:
        return None
    return as_text(Settings(), name)


def image_values(spec: ImageSpec) -> dict[str, str]:
    """Return the values that identify the VM image, omitting its URL, which may contain a token."""
    texts = {
        "source": urlsplit(spec.source).path.rpartition("/")[2],
        "sha256": spec.checksum,
        "kernel_sha256": spec.kernel_checksum,
        "initrd_sha256": spec.initrd_checksum,
        "cmdline": spec.cmdline,
    }
    return {f"image.{name}": text for name, text in texts.items() if text}


def as_text(model: BaseModel, name: str) -> str:
    """Return the field's value as it is written in a configuration file."""
    return dict(model_values(model, ()))[(name,)].text
