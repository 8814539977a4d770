"""The values of a stack that are compared with those of another stack: never members, names, addresses or secrets."""

from collections.abc import Iterator, Mapping
from urllib.parse import urlsplit

from pydantic import BaseModel

from etcd_cluster.config.profile import PROFILE_VALUES
from etcd_cluster.config.schema_walk import kind_of
from etcd_cluster.config.spec import ClusterSpec, ImageSpec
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
OF_VMS = ("image.", "machine.")
SIZES = ("vcpus", "memory", "root_disk", "data_disk")


def comparable_values(spec: ClusterSpec) -> dict[str, str]:
    """The values by their keys, as text. A setting that neither the profile nor the configuration sets has no key."""
    found = {RELEASE: spec.release.store}
    if spec.release.sha256:
        found[RELEASE_SHA256] = spec.release.sha256
    found |= settings_values(spec.etcd_settings)
    if PROFILE_VALUES.get(spec.profile or ""):
        found[PROFILE] = str(spec.profile)
    if spec.image and spec.used_hypervisors:
        sizes = {name: as_text(spec.machine, name) for name in SIZES}
        found |= image_values(spec.image) | {
            f"machine.{name}": size for name, size in sizes.items()
        }
    return found


def settings_values(model: BaseModel) -> dict[str, str]:
    """The settings of etcd that differ from their default, and those of PROFILE_KEYS that are set to their default.

    Attributes that a draft does not have are left out.
    """
    return dict(_set(model, SETTINGS))


def profile_settings(profile: str | None) -> dict[str, str]:
    """The settings that this profile sets."""
    return settings_values(Settings().model_copy(update=PROFILE_VALUES.get(profile or "", {})))


def _set(model: BaseModel, prefix: str) -> Iterator[tuple[str, str]]:
    for name, field in type(model).model_fields.items():
        value = getattr(model, name, None)
        if isinstance(value, BaseModel):
            yield from _set(value, f"{prefix}{name}.")
        elif value is not None and value != field.get_default():
            yield f"{prefix}{name}", as_text(model, name)
        elif (
            f"{prefix}{name}" in PROFILE_KEYS
            and name in model.model_fields_set
            and hasattr(model, name)
        ):
            yield f"{prefix}{name}", NOT_SET if value is None else as_text(model, name)


def differing_keys(one: Mapping[str, str], other: Mapping[str, str]) -> list[str]:
    """The keys with different effective values. VMs are only compared if both clusters have some."""
    virtual = all(any(key.startswith(OF_VMS) for key in side) for side in (one, other))
    keys = {*one, *other} - {RELEASE_SHA256}  # the release already has a digest of it
    if all(one.get(key) == other.get(key) for key in PROFILE_KEYS):
        keys.discard(PROFILE)
    return sorted(
        key
        for key in keys
        if one.get(key) != other.get(key) and (virtual or not key.startswith(OF_VMS))
    )


def format_pair(key: str, one: str | None, other: str | None) -> tuple[str, str]:
    """Two different values of a key, as people read them: with the default, and without what both have."""
    if key == RELEASE and one and other and not is_same_version(one, other):
        return _version(one), _version(other)
    return _with_default(key, one), _with_default(key, other)


def is_same_version(one: str, other: str) -> bool:
    """Whether two releases have the same version; their files can differ."""
    return _version(one) == _version(other)


def _version(release: str) -> str:
    return release.partition("-")[0]


def _with_default(key: str, value: str | None) -> str:
    if value not in {None, DEFAULT}:
        return str(value)
    default = effective_value(key, value)
    return f"{DEFAULT} ({default})" if default else NOT_SET


def effective_value(key: str, value: str | None) -> str | None:
    """The value that applies: that of the program if the key is not set, or None if the program has none."""
    name = key.removeprefix(SETTINGS)
    if name == PROFILE:
        return "etcd" if value in {None, DEFAULT} else value
    if value not in {None, DEFAULT, NOT_SET} or name not in Settings.model_fields:
        return value
    return (
        as_text(Settings(), name) if Settings.model_fields[name].get_default() is not None else None
    )


def image_values(spec: ImageSpec) -> dict[str, str]:
    """The image of the VMs, without the rest of its URL, which can have a token."""
    checksums = {
        "sha256": spec.checksum,
        "kernel_sha256": spec.kernel_checksum,
        "initrd_sha256": spec.initrd_checksum,
    }
    texts = {
        "source": urlsplit(spec.source).path.rpartition("/")[2],
        **checksums,
        "cmdline": spec.cmdline,
    }
    return {f"image.{name}": text for name, text in texts.items() if text}


def as_text(model: BaseModel, name: str) -> str:
    """The value of this field as a configuration file has it."""
    value, kind = getattr(model, name), kind_of(type(model).model_fields[name])
    if isinstance(value, tuple):
        return ", ".join(map(str, value))
    if isinstance(value, bool):
        return str(value).lower()
    return kind.write(value) if kind else str(value)
