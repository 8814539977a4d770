"""Normalizes equivalent spellings: whitespace, quoted numbers, a single value for a list."""

import re
from collections.abc import Collection, Mapping
from typing import Literal, get_args, get_origin

from pydantic import SecretStr

from etcd_cluster.common.config_model import EmptyIsNotUnset, FreeText
from etcd_cluster.common.decoding import restore_text
from etcd_cluster.common.quantities import BOOLEANS, WHOLE_NUMBER
from etcd_cluster.config.schema_walk import (
    bare_type,
    field_below,
    is_container,
    is_model,
    marks_of,
    shorthand_of,
    tag_field,
    variants,
)


def normalize_mapping(mapping: Mapping[str, object], annotation: object) -> Mapping[str, object]:
    """Return the mapping with each value converted to the form that its type expects.

    Empty optional mappings and lists are dropped: Pulumi passes a key that has only comments below
    it as null or as an empty string. Those marked `EmptyIsNotUnset` stay, for the validation.
    """
    if models := variants(annotation):
        tag = tag_field(next(iter(models.values())))
        if tag in mapping:
            mapping = {**mapping, tag: _normalize_choice(mapping[tag], models)}
        annotation = models.get(str(mapping.get(tag)))
    normalized = {}
    for key, value in mapping.items():
        field, value_type = field_below(annotation, key)
        if value not in (None, ""):
            normalized[key] = _normalize_value(value, value_type)
        elif field is None:  # a name without keys
            normalized[key] = {} if _has_only_defaults(value_type) else value
        elif field.is_required() or not is_container(value_type):
            normalized[key] = value
        elif marks_of(field, EmptyIsNotUnset):
            normalized[key] = {} if is_model(value_type) else []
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
        return [_normalize_value(entry, entry_type) for entry in _entries(value, entry_type)]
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


def _is_free_text(annotation: object) -> bool:
    """Return whether a comma in a value of this type is part of the value."""
    return any(isinstance(mark, FreeText) for mark in get_args(annotation))


def _entries(value: object, entry_type: object) -> Collection[object]:
    if isinstance(value, str):
        entries = [value] if _is_free_text(entry_type) else value.split(",")
        return [entry for entry in entries if entry.strip() not in {"", "[]"}]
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
