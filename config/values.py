"""Flattens a configuration into strings by key path. Pure.

Every comparison of configurations starts from this traversal of the schema. It reads parsed values,
so equivalent spellings produce the same string.
"""

import hashlib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import get_origin

from pydantic import BaseModel, SecretStr
from pydantic.fields import FieldInfo

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.late import LateValue
from etcd_cluster.config.namespace import Place
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.schema_walk import kind_of, locate
from etcd_cluster.config.spec import ClusterSpec

ORDERED_LISTS = {"cipher_suites", "nameservers", "servers"}


@dataclass(frozen=True, kw_only=True)
class ConfiguredValue:
    """One configuration value, or a marker for a group of keys, such as a member."""

    text: str = ""  # empty if not set; for a secret field, the digest of the value
    is_default: bool = False
    is_secret: bool = False
    is_group: bool = False
    is_unknown: bool = False  # an Output that only `pulumi up` knows


Values = Mapping[Place, ConfiguredValue]
UNSET = ConfiguredValue(is_default=True)
GROUP = ConfiguredValue(text="set", is_group=True)


def configured_values(spec: ClusterSpec) -> dict[Place, ConfiguredValue]:
    """Return all values by key path, with defaults, profile values and checksums from files."""
    effective = copy_with(
        spec.configuration, settings=spec.etcd_settings, profile=spec.profile or "etcd"
    )
    values = dict(model_values(effective, ()))
    for place, text in _texts_from_files(spec).items():
        if text:
            values[place] = ConfiguredValue(text=text)
    return values


def configured_text(spec: ClusterSpec, key: Place) -> str:
    """Return the value of a configuration key, or "" if it has none."""
    values = configured_values(spec)
    return values[key].text if key in values else ""


def _texts_from_files(spec: ClusterSpec) -> dict[Place, str | None]:
    files_digest = spec.release.directory_name.rpartition("-")[2]
    texts: dict[Place, str | None] = {("release", "sha256"): spec.release.sha256 or files_digest}
    if image := spec.image:
        texts["image", "sha256"] = image.checksum
        texts["image", "kernel_sha256"] = image.kernel_checksum
        texts["image", "initrd_sha256"] = image.initrd_checksum
    if backup := spec.backup:
        texts["backup", "restic", "sha256"] = backup.restic.sha256
        texts["backup", "ca"] = backup.ca and _digest(backup.ca)
    return texts


def model_values(model: BaseModel, place: Place) -> Iterator[tuple[Place, ConfiguredValue]]:
    """Yield all values of a model by key path, skipping attributes that were dropped as invalid."""
    for name, field in type(model).model_fields.items():
        if hasattr(model, name):
            yield from _values_at((*place, field.alias or name), getattr(model, name), field)


def _values_at(
    place: Place, value: object, field: FieldInfo | None
) -> Iterator[tuple[Place, ConfiguredValue]]:
    """Yield the values at or below a key path. `field` is None for a mapping or list entry."""
    if isinstance(value, BaseModel):
        if field is None or field.get_default() is None:
            yield place, GROUP
        yield from model_values(value, place)
    elif isinstance(value, Mapping):
        for key, entry in value.items():
            yield from _values_at((*place, key), entry, None)
    elif isinstance(value, tuple) and any(isinstance(entry, BaseModel) for entry in value):
        for index, entry in enumerate(value):
            yield from _values_at((*place, index), entry, None)
    else:
        yield place, _single_value(place, value, field)


def _single_value(place: Place, value: object, field: FieldInfo | None) -> ConfiguredValue:
    if isinstance(value, LateValue):
        return ConfiguredValue(is_unknown=True)
    if isinstance(value, SecretStr):
        return ConfiguredValue(text=_digest(value.get_secret_value()), is_secret=True)
    is_default = field is not None and value == field.get_default()
    return ConfiguredValue(text=_value_text(place, value, field), is_default=is_default)


def _value_text(place: Place, value: object, field: FieldInfo | None) -> str:
    if value is None:
        return ""
    if isinstance(value, tuple):
        entries = list(map(str, value))
        return ", ".join(entries if place[-1] in ORDERED_LISTS else sorted(set(entries)))
    if isinstance(value, bool):
        return str(value).lower()
    kind = kind_of(field) if field else None
    return kind.write(value) if kind else str(value)


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def written_values(values: Values) -> tuple[dict[Place, object], list[Place]]:
    """Return what a stack file needs to get these values, and the keys that it needs as secrets."""
    plain: dict[Place, object] = {}
    secrets = []
    for place, value in values.items():
        is_of_files = place == ("release", "sha256") and values["release", "directory"].text
        if value.is_default or value.is_group or is_of_files:
            continue
        if value.is_secret or place == ("backup", "ca"):  # only its digest is known
            secrets.append(place)
        elif value.text and get_origin(locate(Configuration, place).annotation) is tuple:
            plain[place] = value.text.split(", ")
        else:
            plain[place] = value.text or "[]"
    for place, value in values.items():
        if value.is_group and not any(key[: len(place)] == place for key in (*plain, *secrets)):
            plain[place] = ""  # a name without keys
    return plain, secrets
