"""Reduces the configuration to values that are known to be safe in a bug report. Pure.

The configuration may be invalid, so both the type of a key and the format of its value must match.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal, get_args, get_origin

from etcd_cluster.common.config_model import Kind
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.schema_walk import field_below, kind_of, tag_field, variants
from etcd_cluster.config.spelling import normalize_mapping
from etcd_cluster.config.types import NAME_KIND

LEFT_OUT = "left out"
NAME = re.compile(r"[\w.-]+", re.ASCII)


@dataclass
class PrivateWords:
    """Names and other text from the configuration that must not appear anywhere in the report."""

    names: set[str] = field(default_factory=set)
    texts: set[str] = field(default_factory=set)


def harmless_configuration(raw: Mapping[str, object]) -> tuple[dict[str, object], PrivateWords]:
    """Return the redacted configuration, and the words that the caller must still anonymize.

    The result still contains names and addresses.
    """
    private = PrivateWords()
    shown = _harmless_mapping(normalize_mapping(raw, Configuration), Configuration, private)
    return shown, private


def _harmless_value(
    value: object, annotation: object, kind: Kind | None, private: PrivateWords
) -> object:
    if isinstance(value, Mapping):
        return _harmless_mapping(value, annotation, private)
    if isinstance(value, list):
        entry_type = field_below(annotation, 0)[1]
        return [_harmless_value(entry, entry_type, kind, private) for entry in value]
    if value is None or _is_harmless(value, annotation, kind):
        return value
    if isinstance(value, str) and value != LEFT_OUT:
        (private.names if kind == NAME_KIND else private.texts).add(value)
    return LEFT_OUT


def _harmless_mapping(
    mapping: Mapping[str, object], annotation: object, private: PrivateWords
) -> dict[str, object]:
    if models := variants(annotation):
        annotation = models.get(str(mapping.get(tag_field(next(iter(models.values()))))))
    shown = {}
    for number, (key, value) in enumerate(mapping.items(), start=1):
        known, value_type = field_below(annotation, key)
        kind = kind_of(known) if known else None
        harmless = _harmless_value(value, value_type, kind, private)
        if known:
            shown[key] = harmless
        elif get_origin(annotation) is dict and NAME.fullmatch(key):
            private.names.add(key)
            shown[key] = harmless
        else:
            shown[f"unknown key {number}"] = LEFT_OUT
    return shown


def _is_harmless(value: object, annotation: object, kind: Kind | None) -> bool:
    if get_origin(annotation) is Literal:
        return value in get_args(annotation)
    if kind is None or kind.parse_public is None:
        return annotation in (bool, int) and isinstance(value, int)
    try:
        kind.parse_public(str(value))
    except ValueError:
        return False
    return True
