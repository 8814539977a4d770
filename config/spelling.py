"""Normalizes equivalent spellings: whitespace, quoted numbers, a single value for a list."""

import re
from collections.abc import Collection, Mapping
from typing import Literal, get_args, get_origin

from pydantic import SecretStr

from etcd_cluster.common.decoding import restore_text
from etcd_cluster.common.quantities import BOOLEANS, WHOLE_NUMBER
from etcd_cluster.config.schema_walk import (
    bare_type,
    field_below,
    is_container,
    is_model,
    shorthand_of,
    tag_field,
    variants,
)


def normalize_mapping(mapping: Mapping[str, object], annotation: object) -> Mapping[str, object]:
    """Return the mapping with each value converted to the form that its type expects.

    Empty optional mappings and lists are dropped: Pulumi passes a key that has only comments below
    it as null or as an empty string.
    """
    if models := variants(annotation):
        tag = tag_field(next(iter(models.values())))
        if tag in mapping:
            mapping = {**mapping, tag: _normalize_choice(mapping[tag], models)}
        annotation = models.get(str(mapping.get(tag)))
    normalized = {}
    for key, value in mapping.items():
        field, value_type = field_below(annotation, key)
        is_optional = field is not None and not field.is_required()
        if value in (None, "") and is_optional and is_container(value_type):
            continue
        is_only_a_name = value in (None, "") and field is None and _has_only_defaults(value_type)
        normalized[key] = {} if is_only_a_name else _normalize_value(value, value_type)
    return normalized


def _has_only_defaults(annotation: object) -> bool:
    if not is_model(annotation):
        return False
    return not any(field.is_required() for field in annotation.model_fields.values())


def _normalize_value(value: object, annotation: object) -> object:
    """Convert the value for this type if its meaning is unambiguous, or return it unchanged."""
    annotation = bare_type(annotation)
    if isinstance(value, Mapping):
        return normalize_mapping(value, annotation)
    if get_origin(annotation) is tuple:
        entry_type = get_args(annotation)[0]
        return [_normalize_value(entry, entry_type) for entry in _entries(value)]
    if get_origin(annotation) is Literal:
        return _normalize_choice(value, get_args(annotation))
    if not isinstance(value, str) or annotation is SecretStr:
        return value
    text = restore_text(value).strip()
    if text and text.lower() == shorthand_of(annotation):
        return {text.lower(): True}
    if annotation is bool:
        return BOOLEANS.get(text.lower(), text)
    if annotation is int and re.fullmatch(WHOLE_NUMBER, text):
        return int(text)
    return text


def _entries(value: object) -> Collection[object]:
    if isinstance(value, str):
        return [entry for entry in value.split(",") if entry.strip() not in {"", "[]"}]
    if isinstance(value, list | tuple):
        return value
    return [value]


def _normalize_choice(value: object, choices: Collection[str]) -> object:
    """Return the choice that matches the value, ignoring case, or else the value itself."""
    text = str(value).strip().lower()  # YAML reads 3.6 as a number
    for choice in choices:
        if choice.lower() == text:
            return choice
    return value
